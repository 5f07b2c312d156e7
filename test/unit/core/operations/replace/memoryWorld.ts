import { messageOf } from '../../../../../src/core/errors';
import { unfinishedOf } from '../../../../../src/core/operations/replace/waysOut';
import { PLACES, SPARE_BYTES, withWrites } from '../../../../support/sequences/files';
import type {
  Command,
  Fault,
  Observation,
  Outcome,
  Removal,
  Setting,
  World,
} from '../../../../support/sequences/world';
import { coreContext } from '../../mocks';
import { bytesOf, MemoryCluster, type Call } from './memoryCluster';
import { MemoryFolder } from './memoryFolder';
import { MemoryProcess } from './memoryProcess';

/** How many moments a restore has: one before and one after each call. */
const MOMENTS = { start: 70, writing: 28 };
const KILLED = new Error('Killed.');

export class MemoryWorld implements World {
  private readonly cluster = new MemoryCluster();
  private readonly folder = new MemoryFolder();
  private time = Date.UTC(2030, 0);

  /** @param kills gets each moment that occurs, such as `after records.save`, and whether a process was killed at it */
  constructor(
    private readonly setting: Setting,
    private readonly kills: Map<string, boolean>,
  ) {}

  async run(command: Command, fault?: Fault): Promise<Outcome> {
    const cancel = new AbortController();
    let left = fault ? Math.floor((MOMENTS[fault.from] * fault.percent) / 100) : Infinity;
    let isCounting = fault?.from === 'start';
    let isKilled = false;
    const isWriting = this.setting.keepsWriting && command.kind !== 'backup';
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
        if (isWriting && ['records.save', 'suspend'].includes(name)) this.cluster.write();
        const result = effect();
        reach(`after ${name}`);
        resolve(result);
      });
    const product = this.startProcess(call, cancel.signal, command.clockOffsetMs);
    const error = await product.run(command).then(() => undefined, messageOf);
    return { error, shown: product.shown };
  }

  advice(): Promise<string[][]> {
    return this.startProcess((_, effect) => Promise.resolve(effect())).advice();
  }

  start(): Promise<void> {
    this.cluster.start();
    return Promise.resolve();
  }

  remove(removal: Removal): Promise<void> {
    const { cluster } = this;
    cluster.stop();
    cluster.application = undefined;
    if (removal !== 'nothing') for (const place of PLACES) cluster.missing.add(place);
    if (removal === 'files') {
      cluster.files = {};
      cluster.storage++;
    }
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

  renameHost(): Promise<void> {
    this.cluster.host += 'b';
    return this.restartEngine();
  }

  observe(): Promise<Observation> {
    const { cluster } = this;
    return Promise.resolve({
      files: { ...cluster.files },
      isRunning: cluster.application?.isRunning ?? false,
      starts: [...cluster.starts],
      ownWrites: [...cluster.ownWrites],
      backups: [...this.folder.backups.values()].map(({ manifest, files }) => ({
        id: manifest.id,
        isSafety: manifest.origin.kind === 'safety',
        isHalfRestored: manifest.halfRestored !== undefined,
        files,
      })),
      unfinished: [...cluster.records.values()].map(unfinishedOf),
    });
  }

  private startProcess(call: Call, signal?: AbortSignal, clockOffsetMs = 0): MemoryProcess {
    const clock = { now: () => new Date((this.time += 1000) + clockOffsetMs) };
    const context = { ...coreContext(signal), clock };
    return new MemoryProcess(this.cluster, this.folder, this.setting, call, context);
  }
}
