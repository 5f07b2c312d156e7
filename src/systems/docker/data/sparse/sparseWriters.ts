import { textToRaw } from '../../../../core/util/fileName';
import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { HelperShell, RunContext } from '../../../../core/ports';
import { HOLE_BYTES } from '../../../../archives/tar/holes';
import type { DockerConnections } from '../../cluster/connections';
import type { NodeEngine } from '../../cluster/engines';
import { isPodman } from '../../images/engineImages';
import type { Store } from '../folders/write/deleteEntries';
import { ensureHelperImage } from '../incremental/backup/helperImage';
import { withResticOn } from '../incremental/backup/resticHelper';
import type { NodeRestic } from '../incremental/restore/nodeRestic';
import { SparseFile } from './sparseFile';
import { info } from '../../../../core/model/planLines';
import type { PlanLine } from '../../../../core/model/plan';

/** What the upload of a content needs to keep the holes of its files. */
export interface SparseWriter {
  /** As in `SparseFiles`. */
  sizes: ReadonlySet<number>;
  /** Runs work with a helper that has the store at `TARGET`. */
  withShell(store: Store, work: (shell: HelperShell) => Promise<void>): Promise<void>;
}

/** Decides for each content whether a helper writes its sparse files. Otherwise the engine fills their holes. */
export class SparseWriters {
  /** By node. */
  private readonly notes = new Map<string, PlanLine>();

  constructor(
    private readonly swarm: DockerConnections,
    private readonly restic: NodeRestic,
    private readonly context: RunContext,
  ) {}

  /**
   * For the plan. Pulls restic's image if there are sparse files.
   *
   * @param folder the content's, in the archive
   * @returns whether holes are kept
   */
  async prepare(on: NodeEngine, folder: string, sizes: ReadonlySet<number> | undefined) {
    const { sparseProblems, sparseSizes } = this.swarm.preparation;
    sparseSizes.delete(folder);
    if (sizes === undefined || sizes.size === 0) return false;
    const probing = sparseProblems.get(on.engine.where) ?? this.findProblem(on);
    sparseProblems.set(on.engine.where, probing);
    const problem = await probing;
    if (problem === undefined) sparseSizes.set(folder, sizes);
    else {
      const title = `Sparse files need their full size on ${on.node}`;
      this.notes.set(on.node, info('swarm.holesFilled', title, problem));
    }
    return problem === undefined;
  }

  /** Says where `prepare` found that holes are filled. */
  get lines(): PlanLine[] {
    return [...this.notes.values()];
  }

  /** Returns what the plan has prepared. */
  find(on: NodeEngine, folder: string): SparseWriter | undefined {
    const sizes = this.swarm.preparation.sparseSizes.get(folder);
    const { signal } = this.context;
    const withShell: SparseWriter['withShell'] = async (store, work) =>
      withResticOn(await this.restic.hostOn(on), [{ ...store, writable: true }], signal, work);
    return sizes && { sizes, withShell };
  }

  private async findProblem(on: NodeEngine): Promise<string | undefined> {
    const { signal, log } = this.context;
    if (isPodman(on)) return 'Podman fills their holes with zeros.';
    // With remapped users, a helper can't enter every folder that the engine writes to.
    if (String(on.info['SecurityOptions']).includes('name=userns'))
      return 'An engine with userns-remap fills their holes with zeros.';
    try {
      const host = await this.restic.hostOn(on);
      await ensureHelperImage(host, this.context);
      await withResticOn(host, [], signal, async (shell) => {
        const sample = Buffer.alloc(HOLE_BYTES + 1).fill(1, HOLE_BYTES);
        const empty = { path: textToRaw('/tmp/sparse'), size: sample.length, mtime: 0 };
        const file = new SparseFile(shell, empty, signal);
        await file.write(sample);
        await file.end();
      });
      return undefined;
    } catch (error) {
      throwIfCancelled(signal);
      log.info(`No helper can write sparse files on ${on.node}. ${messageOf(error)}`);
      return `Their holes are filled with zeros, because the node can't pull or run the image ${this.restic.image}. To keep the holes, load that image there, and plan again.`;
    }
  }
}
