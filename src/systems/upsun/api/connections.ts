import type { AdapterFolders, ConnectedCluster } from '../../../core/ports';
import { CURL_PROXY_RULES } from '../../../host/network/proxy';
import { type Environment, httpSettings, type HttpSettings } from '../../shared/http/settings';
import { readTls } from '../../shared/http/tlsFiles';
import { UpsunApi } from './upsunApi';
import { upsunConnectionSchema } from '../definition';
import { upsunErrors } from '../errors';
import { clusterTitle } from '../../../core/model/clusterTitle';

/** During *Add Cluster*, there is no project yet. */
const partialSchema = upsunConnectionSchema.partial({ project: true, token: true });

/** One project's connection: opened when first used, shared by all parts of the adapter. */
export class UpsunConnections {
  readonly connection;
  #api: Promise<UpsunApi> | undefined;

  constructor(
    readonly cluster: ConnectedCluster,
    readonly env: Environment,
    readonly readPlatformRecord?: AdapterFolders['readPlatformRecord'],
  ) {
    this.connection = partialSchema.parse(cluster.connection);
  }

  /** @throws `upsun.badConnection`, `http.badCaFile`, `http.badProxy` */
  api(): Promise<UpsunApi> {
    return (this.#api ??= this.#open());
  }

  async close(): Promise<void> {
    const opened = this.#api;
    this.#api = undefined;
    const api = await opened?.catch(() => undefined);
    await api?.close();
  }

  async #open(): Promise<UpsunApi> {
    const { name, secrets } = this.cluster;
    const { apiAddress, authAddress, caFile, timeouts, parallel, project } = this.connection;
    const token = secrets['token'] ?? '';
    if (token === '') {
      throw upsunErrors.badConnection({
        message: `Cluster "${name}" has no API token: \`token\` is missing in the configuration, or its secret is empty.`,
      });
    }
    const where = (address: string) => `${clusterTitle('Upsun', name)} at ${address}`;
    const tls = await readTls({ caFile }, where(apiAddress));
    const settings = (address: string): HttpSettings => ({
      ...httpSettings(
        { address, where: where(address), tls, timeouts, proxyRules: CURL_PROXY_RULES },
        this.env,
      ),
      connections: parallel,
    });
    const api = settings(apiAddress);
    const auth = settings(authAddress);
    return new UpsunApi({ api, auth, token, project, cluster: name, timeouts });
  }
}
