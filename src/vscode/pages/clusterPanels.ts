import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';

/** The open panels of one type, at most one for each cluster. */
export class ClusterPanels<Panel> {
  readonly #open = new Map<string, Panel>();

  constructor(
    private readonly createPanel: (
      services: Services,
      entry: ClusterEntry,
      onClose: () => void,
    ) => Panel,
  ) {}

  find({ key }: ClusterEntry): Panel | undefined {
    return this.#open.get(key);
  }

  /** Returns a cluster's panel, which is created if it is not open. */
  of(services: Services, entry: ClusterEntry): Panel {
    const panel =
      this.#open.get(entry.key) ??
      this.createPanel(services, entry, () => this.#open.delete(entry.key));
    this.#open.set(entry.key, panel);
    return panel;
  }
}
