const MAX_LISTED = 100;
const MAX_SERVICES_OF_NODE = 100_000;

/** The fields of a health check that Consul compares with the records before it. */
export interface CheckRecord {
  id: string;
  node: string;
  serviceId: string;
}

/**
 * Finds the health checks at which Consul stops loading a snapshot (agent/consul/state/catalog.go,
 * ensureCheckIfNodeMatches and ensureCheckTxn). A node's records are adjacent, so only its services stay in memory.
 *
 * The rules for nodes need no check. Their table is indexed by the name in lower case, so a snapshot has no two similar
 * names, and an ID that occurs twice is loaded as a rename.
 */
export class RefusedChecks {
  private node = '';
  private readonly serviceIds = new Set<string>();
  /** Each is `[node, check ID, the name that does not match]` as JSON, because facts are flat. */
  private readonly found: Record<string, string[]> = {};

  /** Call it first for each registration. */
  enterNode(node: string): void {
    if (node !== this.node) this.serviceIds.clear();
    this.node = node;
  }

  addService(id: string): void {
    if (this.serviceIds.size < MAX_SERVICES_OF_NODE) this.serviceIds.add(id.toLowerCase());
  }

  addCheck({ id, node, serviceId }: CheckRecord): void {
    if (node !== this.node) {
      const isOnlyCase = node.toLowerCase() === this.node.toLowerCase();
      this.add(isOnlyCase ? 'checksInOtherCase' : 'checksOfOtherNode', id, node);
    }
    const knowsAllServices = this.serviceIds.size < MAX_SERVICES_OF_NODE;
    if (serviceId !== '' && knowsAllServices && !this.serviceIds.has(serviceId.toLowerCase()))
      this.add('checksWithoutService', id, serviceId);
  }

  facts(): Record<string, string[]> {
    return this.found;
  }

  private add(fact: string, checkId: string, name: string): void {
    const list = (this.found[fact] ??= []);
    if (list.length < MAX_LISTED) list.push(JSON.stringify([this.node, checkId, name]));
  }
}
