import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';

/** The open panels of one type, at most one for each cluster. */
export class ClusterPanels<Panel extends { show(entry: ClusterEntry): Promise<void> }> {
  readonly #open = new Map<string, Panel>();

  constructor(
    private readonly createPanel: (
      services: Services,
      entry: ClusterEntry,
      onClose: () => void,
    ) => Panel,
  ) {}

  /** Reveals or creates a cluster's panel. Resolves when its data has loaded or failed to load. */
  async show(services: Services, entry: ClusterEntry): Promise<Panel> {
    let panel = this.#open.get(entry.key);
    if (panel === undefined) {
      panel = this.createPanel(services, entry, () => this.#open.delete(entry.key));
      this.#open.set(entry.key, panel);
    }
    await panel.show(entry);
    return panel;
  }
}
