import { markdownCode, shellWord } from '../../text/escape';
import { type CopyAddress, locationText } from '../copies/copyAddress';
import type { ErrorInfo } from '../errors';
import { defined } from '../util/defined';
import type { ManualNeed } from '../ports';

export interface RcloneRemote {
  name: string;
  /** The value of a secret is empty. */
  settings: Readonly<Record<string, string>>;
}

/** How this machine reaches a location, without secrets. */
export interface LocationAccess {
  /** The location's remote, after the remotes that it refers to. */
  remotes?: readonly RcloneRemote[];
  bucket?: { endpoint?: string; region?: string; isPathStyle?: boolean };
  caFiles?: readonly string[];
  clientCertificate?: { file: string; keyFile: string };
  /** Without its login. */
  proxy?: string;
  /** Why settings are missing. */
  unread?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
}

/** By the address of the location. */
export type AccessByLocation = ReadonlyMap<string, LocationAccess>;

/** How the reader of the recovery sheet reaches a location with rclone. */
export interface RcloneConnection {
  /** They set `from` to the cluster's folder. */
  commands: string[];
  needs: ManualNeed[];
  /** The encrypted remotes. */
  crypts: string[];
  mayHaveVersions: boolean;
}

/** The settings that rclone expects in obscured form: `IsPassword` in `rclone config providers`. */
const OBSCURED = /^(pass|password2?|\w+_pass(word)?|secret|library_key|otp_secret_key)$/;
/** The settings that name other remotes. Those of a union and a combine remote are lists. */
const REFERENCES = ['remote', 'upstreams'];
const REMOTE_IN_LIST = /(?<=^|[ ="])[\w.+@-]+(?=:)/g;

/** Returns the name in `NAME:PATH` or `NAME,option=value:PATH`. */
export function remoteNameIn(path: string): string | undefined {
  return /^([^/\\:,]+)(?:,[^:]*)?:/.exec(path)?.[1];
}

/** Returns the names of the remotes on which an alias, an encrypted remote or a union is built. */
export function referencedRemotes({ remote = '', upstreams = '' }: RcloneRemote['settings']) {
  return [remoteNameIn(remote) ?? [], upstreams.match(REMOTE_IN_LIST) ?? []].flat();
}

/** @param bucketRemote the name for a bucket's remote */
export function rcloneConnection(
  location: string,
  address: Exclude<CopyAddress, { kind: 'folder' }>,
  access: LocationAccess,
  { cluster, bucketRemote }: { cluster: string; bucketRemote: string },
): RcloneConnection {
  const isBucket = address.kind === 's3';
  const original = isBucket ? [remoteOf(bucketRemote, address, access)] : (access.remotes ?? []);
  const folder = isBucket
    ? `${bucketRemote}:${[address.bucket, address.prefix].filter(Boolean).join('/')}`
    : address.remote;
  const { remotes, path } = withPlainNames(original, folder);
  const { clientCertificate: client } = access;
  const needs = [
    ...(isBucket ? bucketNeeds(address) : remoteNeeds(folder, original)),
    ...networkNeeds(access),
  ];
  return {
    commands: [
      ...trustCommands(access),
      ...(client === undefined
        ? []
        : [
            `export RCLONE_CLIENT_CERT=${shellWord(client.file)} RCLONE_CLIENT_KEY=${shellWord(client.keyFile)}`,
          ]),
      ...remotes.flatMap(remoteCommands),
      `from=${shellWord(`${path}${/[:/]$/.test(path) ? '' : '/'}${cluster}`)}`,
    ],
    needs: needs.map((need) => ({ subject: markdownCode(locationText(location)), text: need })),
    crypts: remotes.filter(({ settings }) => settings['type'] === 'crypt').map(({ name }) => name),
    mayHaveVersions: remotes.some(({ settings }) => settings['type'] === 's3'),
  };
}

/** Go's programs trust this file in addition to the system's folders. RCLONE_CA_CERT would replace them. */
export function trustCommands({ caFiles = [] }: LocationAccess): string[] {
  if (caFiles.length === 0) return [];
  return [`cat ${caFiles.map(shellWord).join(' ')} >ca.pem`, 'export SSL_CERT_FILE=$PWD/ca.pem'];
}

type BucketAddress = Extract<CopyAddress, { kind: 's3' }>;

function remoteOf(name: string, { options }: BucketAddress, access: LocationAccess): RcloneRemote {
  const { endpoint = options.endpoint, region = options.region, isPathStyle } = access.bucket ?? {};
  const settings = {
    type: 's3',
    provider: endpoint === undefined ? 'AWS' : 'Other',
    env_auth: 'true',
    ...defined({ endpoint, region }),
    ...(endpoint !== undefined && isPathStyle === false && { force_path_style: 'false' }),
    access_key_id: '',
    secret_access_key: '',
  };
  return { name, settings };
}

/** Renames remotes such as `my-nas`, because their names become a part of the names of variables. */
function withPlainNames(remotes: readonly RcloneRemote[], path: string) {
  const plain = (name: string) => {
    const index = remotes.findIndex((remote) => remote.name === name);
    return index < 0 || /^\w+$/.test(name) ? name : `${name.replace(/\W/g, '_')}${index + 1}`;
  };
  const inPath = (text: string) => text.replace(/^[^/\\:,]+(?=[:,])/, plain);
  const inSetting = (key: string, value: string) => {
    if (!REFERENCES.includes(key)) return value;
    return key === 'remote' ? inPath(value) : value.replace(REMOTE_IN_LIST, plain);
  };
  return {
    path: inPath(path),
    remotes: remotes.map(({ name, settings }) => ({
      name: plain(name),
      settings: Object.fromEntries(
        Object.entries(settings).map(([key, value]) => [key, inSetting(key, value)]),
      ),
    })),
  };
}

const secretsOf = ({ settings }: RcloneRemote): string[] =>
  Object.keys(settings).filter((key) => settings[key] === '');

/**
 * Secrets reach rclone in variables, so they appear in no file, command line or history. A password is piped without a
 * line break, which rclone 1.53 would take as a part of it.
 */
function remoteCommands(remote: RcloneRemote): string[] {
  const { name } = remote;
  const { type = '', ...settings } = remote.settings;
  const shown = Object.entries(settings).filter(([, value]) => value !== '');
  // rclone would replace the token by a login in a browser.
  if ('token' in settings) shown.push(['config_refresh_token', 'false']);
  const words = [name, type, ...shown.flat()];
  const endOfFlags = words.some((word) => word.startsWith('-')) ? '-- ' : '';
  return [
    ...secretsOf(remote).flatMap((key) => [
      `IFS= read -rsp ${shellWord(`${key} of ${name}: `)} secret; echo`,
      `export ${`RCLONE_CONFIG_${name}_${key}`.toUpperCase().replace(/\W/g, '_')}=${OBSCURED.test(key) ? '$(printf %s "$secret" | rclone obscure -)' : '$secret'}`,
    ]),
    `rclone -q config create ${endOfFlags}${words.map(shellWord).join(' ')} >/dev/null`,
  ];
}

function bucketNeeds({ options }: BucketAddress): string[] {
  const kmsKey = options['kms-key'];
  const key = kmsKey === undefined ? "the bucket's KMS key" : `the KMS key ${markdownCode(kmsKey)}`;
  return [
    'an access key ID and its secret key that may list and read files, also their versions. A key that may only put and list is not enough. To use a role or the `AWS_` variables instead, enter nothing.',
    ...(kmsKey !== undefined || options.encryption === 'aws:kms'
      ? [`${key}, and the permission \`kms:Decrypt\` for it.`]
      : []),
  ];
}

function remoteNeeds(path: string, remotes: readonly RcloneRemote[]): string[] {
  const first = remoteNameIn(path) ?? path;
  if (remotes.length === 0) {
    return [
      `all settings and passwords of the remote ${markdownCode(first)}, and of the remotes that it uses. Define them with \`rclone config\` after the first step.`,
    ];
  }
  return remotes.flatMap((remote) => {
    const { type = '', ...settings } = remote.settings;
    const needs = Object.entries(settings).flatMap(([key, value]) => settingNeed(key, value) ?? []);
    const hasLogin = ['pass', 'key_file', 'key_pem'].some((key) => key in settings);
    if (type === 'sftp' && !hasLogin) needs.push('an SSH agent with its key');
    const title = `the ${type} remote ${markdownCode(remote.name)}`;
    return needs.length === 0 ? [] : `${needs.join(', ')} of ${title}.`;
  });
}

function settingNeed(key: string, value: string): string | undefined {
  if (value === '') {
    const form = OBSCURED.test(key) ? ' (as it was entered, not as `rclone.conf` shows it)' : '';
    return `the ${markdownCode(key)}${form}`;
  }
  if (/_(file|cert)$/.test(key)) return `the ${markdownCode(key)} ${markdownCode(value)}`;
  if (key === 'sse_kms_key_id') return `the KMS key ${markdownCode(value)}`;
  return key === 'env_auth' && value === 'true' ? 'the variables or the role' : undefined;
}

export function networkNeeds({ caFiles = [], clientCertificate: client, proxy }: LocationAccess) {
  const needs = caFiles.map((file) => `the CA certificate ${markdownCode(file)}.`);
  if (client !== undefined) {
    needs.push(
      `the client certificate ${markdownCode(client.file)} and its key ${markdownCode(client.keyFile)}.`,
    );
  }
  if (proxy !== undefined) {
    needs.push(
      `the proxy ${markdownCode(proxy)} and its login in \`HTTPS_PROXY\` and \`HTTP_PROXY\`, if your network needs it.`,
    );
  }
  return needs;
}
