import type { RestoreChoices } from '../../../../core/model/model';
import type { FileListings } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import type { Definition } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import { isRehearsal } from '../../changes/rehearsal';
import type { DockerConnections } from '../../cluster/connections';
import { isSelected } from '../../compose/projects/selection';
import { ALL_ENTRIES, EntryListings } from '../../data/entryListings';
import { lookAtRoot, volumeRoot } from '../contents/root';
import { isNamedLocalVolume, MIN_DELTA_BYTES } from './prepareDeltas';

/** Lists the volumes that `prepareDeltas` may need, while their backup is verified. */
export class VolumeListings {
  private readonly listings = new EntryListings();
  private listedBytes = 0;

  constructor(
    private readonly docker: DockerConnections,
    private readonly choices: RestoreChoices,
    private readonly context: RunContext,
  ) {}

  /** The conflict policy does not count, because the user may choose it in a later plan. */
  wants(definition: Definition): boolean {
    const { docker, choices } = this;
    const isRenamed = Object.keys(choices.rename ?? {}).length > 0;
    if (docker.connection.incremental || isRehearsal(choices) || isRenamed) return false;
    return isNamedLocalVolume(definition) && isSelected(definition, choices);
  }

  /** @param drop is called if the rest of the content is not needed */
  record(definition: Definition, drop: () => void): ContentSink {
    const listing = this.listings.record(definition.id, ALL_ENTRIES);
    let bytes = 0;
    return {
      write: async (chunk) => {
        await listing.write(chunk);
        // Listing a small content costs less than looking at its volume.
        const becomesLarge = bytes < MIN_DELTA_BYTES && bytes + chunk.length >= MIN_DELTA_BYTES;
        bytes += chunk.length;
        if (this.listings.isFull || (becomesLarge && !(await this.hasFiles(definition)))) drop();
      },
      end: (summary) => {
        this.listedBytes += bytes;
        return listing.end(summary);
      },
    };
  }

  /** A restore does without these listings, so they are added only if there is room. */
  addedTo(others: FileListings): FileListings {
    const all = new EntryListings({ ...others, ...this.listings.kept });
    return all.isFull || this.listedBytes < MIN_DELTA_BYTES ? others : all.kept;
  }

  /** If the plan chooses another node, the restore only writes all files. */
  private async hasFiles({ node, name }: Definition): Promise<boolean> {
    const { docker } = this;
    const { signal, log } = this.context;
    try {
      const on = (await docker.reach(signal, log)).all.find((engine) => engine.node === node);
      if (on === undefined) return false;
      const helpers = await docker.helpersFor('plan', log).on(on.engine);
      return (await lookAtRoot(volumeRoot(on, name), helpers, signal)) === 'hasData';
    } catch {
      // The volume is missing, or the plan reports why it can't be read.
      return false;
    }
  }
}
