import { BlockList, isIP } from 'node:net';
import type { ErrorFactory } from '../../core/errors';
import { FROM_EDITOR } from './editorProxy';
import { isLoopback } from './loopback';
import type { Environment } from '../../core/util/environment';

/** The points in which tools disagree about HTTPS_PROXY, HTTP_PROXY and NO_PROXY. */
export interface ProxyRules {
  /** The spelling that counts if a variable is set in both. */
  prefers: 'upperCase' | 'lowerCase';
  /** Whether `.example.com` in NO_PROXY covers `example.com` itself, besides its subdomains. */
  dotCoversDomain: boolean;
  /** Separates the entries of NO_PROXY. */
  separator: RegExp;
  /** Whether a socks5:// address is accepted. */
  allowsSocks?: true;
}

/** The rules of programs written in Go (golang.org/x/net, http/httpproxy/proxy.go). */
export const GO_PROXY_RULES: ProxyRules = {
  prefers: 'upperCase',
  dotCoversDomain: false,
  separator: /,/,
};

/** The rules of curl, and of the tools that are built on it or follow it. */
export const CURL_PROXY_RULES: ProxyRules = {
  prefers: 'lowerCase',
  dotCoversDomain: true,
  separator: /[\s,]/,
};

/** The proxy for one server. */
export interface HttpProxy {
  /** May contain a password: messages show only `proxyText`. */
  url: URL;
  /** The variable that names the proxy. */
  variable: string;
  /** The next step after an error on the way through the proxy. */
  advice: string;
}

/**
 * Returns the proxy that the environment names for an address, unless NO_PROXY covers it. This machine is always
 * reached directly.
 *
 * @param badProxy creates the error for a value that is not the address of an HTTP proxy
 */
export function proxyFor(
  address: URL,
  env: Environment,
  rules: ProxyRules,
  badProxy: ErrorFactory,
): HttpProxy | undefined {
  const named = readVariable(env, address.protocol.replace(':', '_proxy'), rules);
  const host = withoutFinalDot(withoutBrackets(address.hostname));
  if (named === undefined || isThisMachine(host)) return undefined;

  const exceptions = readVariable(env, 'no_proxy', rules);
  const entries = exceptions?.value.toLowerCase().split(rules.separator) ?? [];
  if (entries.some((entry) => covers(entry.trim(), host, portOf(address), rules))) return undefined;

  if (env[FROM_EDITOR]) {
    const bypass = `add ${host} to the setting http.noProxy to connect directly`;
    return parseProxy(
      { ...named, variable: "VS Code's setting http.proxy", bypass },
      address,
      rules,
      badProxy,
    );
  }
  const bypass = `add ${host} to ${noProxyText(exceptions?.variable, env)} to connect directly`;
  return parseProxy({ ...named, bypass }, address, rules, badProxy);
}

/** Checks the address of a proxy. `variable` says where it is set, and `bypass` how to do without it. */
export function parseProxy(
  { variable, value, bypass }: { variable: string; value: string; bypass: string },
  address: URL,
  rules: ProxyRules,
  badProxy: ErrorFactory,
): HttpProxy {
  const text = value.includes('://') ? value : `http://${value}`;
  // These characters end the host, so a part of the login would be taken for it, and shown.
  if (/[/?#\\]/.test(loginOf(value))) {
    throw badProxy({
      message: `The user or the password in ${variable} has a character that must be encoded.`,
      next: `Write %23 for #, %2F for /, %3F for ? and %5C for \\, or ${bypass}.`,
    });
  }
  const schemes = rules.allowsSocks ? /^(https?|socks5h?):/i : /^https?:/i;
  if (!schemes.test(text) || !URL.canParse(text)) {
    // The value is left out, because a password in it can't be told from the rest.
    throw badProxy({
      message: `The proxy in ${variable} can't be used for ${address.origin}: it is not an http:// or https:// address.`,
      next: `Set ${variable} to an address like http://proxy.example:3128, or ${bypass}.`,
    });
  }
  return { url: new URL(text), variable, advice: `Check the proxy in ${variable}, or ${bypass}.` };
}

/** Returns the variables about proxies that are set, in both spellings. */
export function proxyVariables(env: Environment): [name: string, value: string][] {
  return Object.entries(env).flatMap(([name, value]) =>
    /^(https?|no)_proxy$/i.test(name) && value ? [[name, value]] : [],
  );
}

/** Returns the passwords in the variables about proxies, as they are written. */
export function proxyPasswords(env: Environment): string[] {
  return proxyVariables(env).flatMap(([, value]) => /:(.+)/.exec(loginOf(value))?.[1] ?? []);
}

/** Returns the port of a server's or a proxy's address, also if it is the default. */
export function portOf(address: URL): string {
  if (isSocks(address)) return address.port || '1080';
  return address.port || (address.protocol === 'https:' ? '443' : '80');
}

export function isSocks(proxy: URL): boolean {
  return proxy.protocol.startsWith('socks');
}

/** Returns a proxy's address without its login. A socks5:// address has no `origin`. */
export function proxyText({ protocol, host }: URL): string {
  return `${protocol}//${host}`;
}

/** Returns an IPv6 address of a URL as sockets take it. */
export function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1');
}

/** Returns the `user:password` of a proxy's address as it is written, or an empty text. */
function loginOf(proxy: string): string {
  return /^(?:\w+:\/\/)?(.*)@/.exec(proxy)?.[1] ?? '';
}

function isThisMachine(host: string): boolean {
  return isLoopback(host) || host.endsWith('.localhost') || ['0.0.0.0', '::'].includes(host);
}

function withoutFinalDot(name: string): string {
  return name.replace(/\.$/, '');
}

/** @param used the spelling that counts, if either is set */
function noProxyText(used: string | undefined, env: Environment): string {
  if (used === 'no_proxy') return 'NO_PROXY (here: no_proxy)';
  const isOtherIgnored = Boolean(env['no_proxy']) && env['no_proxy'] !== env['NO_PROXY'];
  return isOtherIgnored ? 'NO_PROXY (no_proxy is ignored)' : 'NO_PROXY';
}

/** An empty variable counts as not set. */
function readVariable(env: Environment, lowerCase: string, { prefers }: ProxyRules) {
  const upperCase = lowerCase.toUpperCase();
  const spellings = prefers === 'upperCase' ? [upperCase, lowerCase] : [lowerCase, upperCase];
  return spellings
    .map((variable) => ({ variable, value: env[variable]?.trim() ?? '' }))
    .find(({ value }) => value !== '');
}

/** @param entry of NO_PROXY: `*`, a subnet, or an IP address or a domain with an optional port */
function covers(entry: string, host: string, port: string, rules: ProxyRules): boolean {
  if (entry === '*') return true;
  const [, network, bits] = /^(.+)\/(\d+)$/.exec(entry) ?? [];
  if (network !== undefined) return isInSubnet(host, network, Number(bits));

  const [, withoutPort = entry, onlyPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== port) return false;
  const name = withoutFinalDot(withoutBrackets(withoutPort));
  if (isIP(name) !== 0) return isInSubnet(host, name);

  const domain = name.replace(/^\*?\./, '');
  if (domain === '') return false;
  const coversDomain = domain === name || rules.dotCoversDomain;
  return host.endsWith(`.${domain}`) || (coversDomain && host === domain);
}

/** @param bits the length of the prefix. Default: the whole address */
function isInSubnet(host: string, network: string, bits?: number): boolean {
  const version = isIP(network);
  const [family, allBits] = version === 6 ? (['ipv6', 128] as const) : (['ipv4', 32] as const);
  const prefix = bits ?? allBits;
  if (version === 0 || version !== isIP(host) || prefix > allBits) return false;
  const subnet = new BlockList();
  subnet.addSubnet(network, prefix, family);
  return subnet.check(host, family);
}
