/* Finds a login as the Docker CLI does (docker/cli cli/config/configfile/file.go and cli/config/credentials). */
import * as z from 'zod';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import { defined } from '../../../core/util/defined';
import type { Environment } from '../../../core/util/environment';
import { parseJson } from '../../../core/util/parseJson';
import { askCredentialHelper, type Credentials } from './credentialHelper';
import { readDockerConfig } from './dockerFiles';
import type { DockerEngine, RegistryLogin } from './engine';
import { registryOf } from './imageNames';
import { dockerConfigFolder } from './target';

/** A helper may ask the user each time, but its tokens can expire during a long restore. */
const KEEP_MS = 300_000;

const text = z.string().nullish();
const entrySchema = z.object({
  auth: text,
  username: text,
  password: text,
  identitytoken: text,
  registrytoken: text,
});
const configSchema = z.object({
  auths: z.record(z.string(), entrySchema).nullish(),
  credsStore: text,
  credHelpers: z.record(z.string(), z.string()).nullish(),
});
type LoginConfig = z.infer<typeof configSchema>;

const infoSchema = z.object({ IndexServerAddress: text });

/** The user's logins, for the requests to one engine. They are only kept in memory. */
export class RegistryLogins {
  readonly #known = new Map<string, { until: number; login: Promise<RegistryLogin> }>();

  constructor(
    private readonly engine: Pick<DockerEngine, 'json'>,
    private readonly env: Environment,
  ) {}

  /** Throws only if it is cancelled, because most images need no login. */
  of(image: string, signal: AbortSignal): Promise<RegistryLogin> {
    const registry = registryOf(image) ?? '';
    const known = this.#known.get(registry);
    if (known !== undefined && known.until > performance.now()) return known.login;
    const login = this.#find(registry, signal).catch((error: unknown) => {
      if (signal.aborted) this.#known.delete(registry);
      throwIfCancelled(signal);
      return { problem: messageOf(error) };
    });
    this.#known.set(registry, { until: performance.now() + KEEP_MS, login });
    return login;
  }

  async #find(registry: string, signal: AbortSignal): Promise<RegistryLogin> {
    const { env } = this;
    const file = configSchema.safeParse(await readDockerConfig(dockerConfigFolder(env))).data ?? {};
    const variable = parseJson(env['DOCKER_AUTH_CONFIG'] ?? '', configSchema) ?? {};
    const stores = { ...file.auths, ...file.credHelpers, ...variable.auths };
    if (!file.credsStore && Object.keys(stores).length === 0) return {};
    const server = await this.#serverOf(registry, signal);
    if (server === '') return {};
    const helper = file.credHelpers?.[server] ?? file.credsStore;
    const credentials =
      storedIn(variable, server) ??
      (helper ? await askCredentialHelper(helper, server, env, signal) : storedIn(file, server));
    return credentials ? { headers: headersOf(credentials, server) } : {};
  }

  /** The login of the default registry is stored under an address that the engine reports. */
  async #serverOf(registry: string, signal: AbortSignal): Promise<string> {
    const request = { purpose: 'learn its default registry', signal };
    const index = (await this.engine.json('/info', request, infoSchema)).IndexServerAddress ?? '';
    const isDefault = registry === '' || [registry, `index.${registry}`].includes(hostOf(index));
    return isDefault ? index : registry;
  }
}

function hostOf(address: string): string {
  return address.replace(/^https?:\/\//, '').replace(/\/.*/, '');
}

/** Older versions of Docker have stored a URL as the key. */
function storedIn({ auths }: LoginConfig, server: string): Credentials | undefined {
  const entries = Object.entries(auths ?? {});
  const [, entry] =
    entries.find(([key]) => key === server) ??
    entries.find(([key]) => hostOf(key) === hostOf(server)) ??
    [];
  if (entry === undefined) return undefined;
  const decoded = Buffer.from(entry.auth ?? '', 'base64').toString();
  const [, username = entry.username, password = entry.password] =
    /^(.*?):(.*)$/s.exec(decoded) ?? [];
  const { identitytoken, registrytoken } = entry;
  if (!password && !identitytoken && !registrytoken) return undefined;
  return defined({
    username: username || undefined,
    password: password || undefined,
    identitytoken: identitytoken || undefined,
    registrytoken: registrytoken || undefined,
  });
}

function headersOf(credentials: Credentials, serveraddress: string): Record<string, string> {
  const login = Buffer.from(JSON.stringify({ ...credentials, serveraddress }));
  // The engine needs the padding, which Node's base64url lacks.
  return { 'x-registry-auth': login.toString('base64').replaceAll('+', '-').replaceAll('/', '_') };
}
