import { createPrivateKey, type KeyObject } from 'node:crypto';
import { readSecret } from '../../../core/config/secrets';
import type { ConnectedCluster } from '../../../core/ports';
import { readSmallFile, unreadableReasonText } from '../../../host/fs/smallFile';
import { GO_PROXY_RULES } from '../../../host/network/proxy';
import { type Environment, httpSettings } from '../../shared/http/settings';
import { readTls } from '../../shared/http/tlsFiles';
import { DcosApi } from './dcosApi';
import { type DcosConnection, dcosConnectionSchema } from '../definition';
import { dcosErrors } from '../errors';
import type { DcosLogin, DcosTarget } from './login';
import { clusterTitle } from '../../../core/model/clusterTitle';

/** The connection to one configured DC/OS cluster. The API client is created on first use. */
export class DcosConnections {
  readonly connection: DcosConnection;
  #api: Promise<DcosApi> | undefined;

  /** @param state absolute folder of this user's state */
  constructor(
    readonly cluster: ConnectedCluster,
    private readonly env: Environment,
    readonly state: string,
  ) {
    this.connection = dcosConnectionSchema.parse(cluster.connection);
  }

  /** @throws `dcos.badConnection`, `http.badCaFile`, `http.badProxy` */
  api(): Promise<DcosApi> {
    this.#api ??= resolveDcosTarget(this.cluster, this.connection, this.env).then(
      (target) => new DcosApi(target),
    );
    return this.#api;
  }

  async close(): Promise<void> {
    const api = await this.#api?.catch(() => undefined);
    await api?.close();
  }
}

/**
 * Resolves the address and login of a cluster. Its certificate is always verified.
 *
 * @throws `dcos.badConnection`, `http.badCaFile`, `http.badProxy`
 */
export async function resolveDcosTarget(
  cluster: ConnectedCluster,
  connection: DcosConnection,
  env: Environment,
): Promise<DcosTarget> {
  const { address, caFile, timeouts } = connection;
  const url = new URL(address);
  const where = `${clusterTitle('DC/OS', cluster.name)} at ${url.origin}`;
  const login = await resolveLogin(cluster, connection);
  const tls = await readTls({ caFile }, where);
  const http = httpSettings({ address, where, tls, timeouts, proxyRules: GO_PROXY_RULES }, env);
  return { http, login, silence: timeouts.silence * 1000 };
}

/** @throws `dcos.badConnection` unless exactly one way to log in is configured */
async function resolveLogin(
  { name, secrets }: ConnectedCluster,
  connection: DcosConnection,
): Promise<DcosLogin> {
  const { user, serviceAccount, privateKey, privateKeyFile } = connection;
  const badConnection = (why: string, cause?: unknown) =>
    dcosErrors.badConnection({ message: `Cluster "${name}" ${why}.`, cause });
  const loginFields = {
    '`user` with `password`': user ?? connection.password,
    '`serviceAccount` with its private key': serviceAccount ?? privateKey ?? privateKeyFile,
    '`token`': connection.token,
  };
  const ways = Object.keys(loginFields);
  const configured = Object.entries(loginFields).filter(([, value]) => value !== undefined);
  if (configured.length !== 1) {
    const what =
      configured.length === 0
        ? 'has no way to log in'
        : `has ${configured.length} ways to log in: ${configured.map(([way]) => way).join(', ')}`;
    throw badConnection(`${what}. Configure exactly one of ${ways.join(', ')}`);
  }
  if (connection.token !== undefined) {
    if (!secrets['token']) throw badConnection('has an empty `token`');
    return { kind: 'token', token: secrets['token'].trim() };
  }
  if (user !== undefined || connection.password !== undefined) {
    if (user === undefined) throw badConnection('has a `password`, but no `user`');
    if (!secrets['password']) throw badConnection('has a `user`, but no `password`');
    return { kind: 'password', uid: user, password: secrets['password'] };
  }
  if (serviceAccount === undefined)
    throw badConnection('has a private key, but no `serviceAccount`');
  if (privateKey !== undefined && privateKeyFile !== undefined) {
    throw badConnection('has both `privateKey` and `privateKeyFile`; remove one of them');
  }
  if (privateKey === undefined && privateKeyFile === undefined) {
    throw badConnection('has a `serviceAccount`, but no `privateKey` or `privateKeyFile`');
  }
  const pem =
    privateKeyFile === undefined
      ? (secrets['privateKey'] ?? '')
      : await readSmallFile(privateKeyFile).then(
          (bytes) => readSecret(bytes).value,
          (cause: unknown) => {
            const why = `${privateKeyFile} ${unreadableReasonText(cause)}`;
            throw badConnection(`can't use its \`privateKeyFile\`: ${why}`, cause);
          },
        );
  const key = parsePrivateKey(pem);
  if (key?.asymmetricKeyType !== 'rsa') {
    const which = privateKeyFile ?? '`privateKey`';
    const why = /ENCRYPTED/.test(pem)
      ? 'it is protected with a passphrase'
      : 'it must be an RSA key in PEM format';
    throw badConnection(`has no usable private key in ${which} (${why})`);
  }
  return { kind: 'serviceAccount', uid: serviceAccount, privateKey: pem };
}

/** Parses PKCS #8 or the older PKCS #1, as the DC/OS command line writes them. */
function parsePrivateKey(pem: string): KeyObject | undefined {
  try {
    return createPrivateKey(pem);
  } catch {
    return undefined;
  }
}
