import type { EncryptedTempFile } from '../../core/ports';
import type { Environment } from '../shared/http/settings';
import type { KubernetesClient } from './connection/client';
import type { Settings } from './settings';
import type { HelperPool } from './data/helper/helperPool';
import type { NamespaceRecords } from './data/site/records';

/** What the functions of the capabilities get from the adapter. */
export interface KubernetesConnections {
  /** The cluster's name in the configuration. */
  name: string;
  settings: Settings;
  env: Environment;
  /** The folder for the records of running work. */
  journals: string;
  /** Opens the client on first use. */
  client: () => Promise<KubernetesClient>;
  /** Deletes the idle helpers, and closes the client. */
  close: () => Promise<void>;
  records: NamespaceRecords;
  helpers: HelperPool;
  openTempFile: () => EncryptedTempFile;
}
