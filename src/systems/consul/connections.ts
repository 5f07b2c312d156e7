import type { ConsulClient } from './api/client';

/** What the functions of Consul's capabilities get from the adapter. */
export interface ConsulConnections {
  /** The cluster's name in the configuration. */
  name: string;
  /** Opens the client on first use. The adapter closes it. */
  client: (signal?: AbortSignal) => Promise<ConsulClient>;
}
