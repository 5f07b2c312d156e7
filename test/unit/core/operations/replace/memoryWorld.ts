import { messageOf } from '../../../../../src/core/errors';
import { unfinishedOf } from '../../../../../src/core/operations/replace/waysOut';
import { SPARE_BYTES, withWrites } from '../../../../support/sequences/files';
import type { Command, Fault, Observation, World } from '../../../../support/sequences/world';
import { coreContext } from '../../mocks';
import { bytesOf, MemoryCluster, type Call } from './memoryCluster';
import { MemoryProcess, type MemoryBackup } from './memoryProcess';

/** How many moments a restore has: one before and one after each call. */
const MOMENTS = { start: 70, writing: 28 };
const KILLED = new Error('Killed.');

export class MemoryWorld implements World {
  private readonly cluster = new MemoryCluster();
  private readonly backups = new Map<string, MemoryBackup>();

  /** @param kills gets each moment that occurs, such as `after records.save`, and whether a process was killed at it */
  constructor(private readonly kills: Map<string, boolean>) {}

  run(command: Command, fault?: Fault): Promise<string | undefined> {
    const cancel = new AbortController();
    let left = fault ? Math.floor((MOMENTS[fault.from] * fault.percent) / 100) : Infinity;
    let isCounting = fault?.from === 'start';
    let isKilled = false;
    const reach = (moment: string) => {
      // A killed process changes nothing more, whatever its handlers try.
      if (isKilled) throw KILLED;
      isCounting ||= moment === 'after delete';
      const kind = isCounting && left-- === 0 ? fault?.kind : undefined;
      isKilled = kind === 'kill';
      if (!this.kills.get(moment)) this.kills.set(moment, isKilled);
      if (kind === 'cancel') cancel.abort();
      if (kind === 'fullDisk') this.cluster.capacity = bytesOf(this.cluster.files);
      if (kind === 'kill' || kind === 'error') throw new Error(`${kind} ${moment}.`);
    };
    const call: Call = (name, effect) =>
      new Promise((resolve) => {
        reach(`before ${name}`);
        const result = effect();
        reach(`after ${name}`);
        resolve(result);
      });
    const product = new MemoryProcess(this.cluster, this.backups, call, coreContext(cancel.signal));
    return product.run(command).then(() => undefined, messageOf);
  }

  start(): Promise<void> {
    this.cluster.start();
    return Promise.resolve();
  }

  remove(withPlaces: boolean): Promise<void> {
    this.cluster.stop();
    this.cluster.application = undefined;
    if (withPlaces) this.cluster.files = {};
    return Promise.resolve();
  }

  write(name: string): Promise<void> {
    this.cluster.files = withWrites(this.cluster.files, name);
    return Promise.resolve();
  }

  setDiskFull(isFull: boolean): Promise<void> {
    this.cluster.capacity = isFull ? bytesOf(this.cluster.files) + SPARE_BYTES : Infinity;
    return Promise.resolve();
  }

  restartEngine(): Promise<void> {
    this.cluster.stop();
    if (this.cluster.application?.startsWithEngine) this.cluster.start();
    return Promise.resolve();
  }

  observe(): Promise<Observation> {
    const { cluster } = this;
    return Promise.resolve({
      files: { ...cluster.files },
      isRunning: cluster.application?.isRunning ?? false,
      starts: [...cluster.starts],
      lastWrites: [...cluster.lastWrites],
      backups: [...this.backups.values()].map(({ manifest, files }) => ({
        id: manifest.id,
        isSafety: manifest.origin.kind === 'safety',
        isHalfRestored: manifest.halfRestored !== undefined,
        files,
      })),
      unfinished: [...cluster.records.values()].map(unfinishedOf),
    });
  }
}
