// A backup of Consul is a snapshot, or a safety backup of single objects. Its first bytes show which.
import { walkerOfChecker } from '../../../core/contents/checkedWalk';
import type {
  ObjectVisitor,
  ObjectWalker,
  SnapshotReport,
  WalkAlong,
  WalkSummary,
} from '../../../core/ports';
import { isSavedObjects, MARK_BYTES } from '../snapshot/savedObjectsMark';
import { SavedObjectsChecker } from './savedObjects';
import type { RecordChecker } from '../snapshot/checker';
import type { KeyStats } from '../snapshot/keyStats';
import { consulWalker, WalkableRaftChecker } from './walker';

interface Reader {
  push(chunk: Buffer): Promise<void> | void;
  destroy?(): void;
}

/** Holds back the first bytes, until they show which reader gets them. */
class ChoosingReader<Chosen extends Reader> {
  protected chosen: Chosen | undefined;
  #head = Buffer.alloc(0);
  #isDestroyed = false;

  constructor(private readonly open: (isSaved: boolean) => Chosen) {}

  async push(chunk: Uint8Array): Promise<void> {
    if (this.chosen !== undefined)
      return this.chosen.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length));
    this.#head = Buffer.concat([this.#head, chunk]);
    if (this.#head.length >= MARK_BYTES) await this.choose();
  }

  destroy(): void {
    this.#isDestroyed = true;
    this.chosen?.destroy?.();
  }

  protected async choose(): Promise<Chosen> {
    if (this.chosen !== undefined) return this.chosen;
    const chosen = (this.chosen = this.open(isSavedObjects(this.#head)));
    if (this.#isDestroyed) chosen.destroy?.();
    await chosen.push(this.#head);
    return chosen;
  }
}

export class BackupChecker
  extends ChoosingReader<WalkableRaftChecker | SavedObjectsChecker>
  implements RecordChecker
{
  readonly walkAlong: WalkAlong;

  constructor(readonly keys?: KeyStats) {
    let walk: Parameters<WalkAlong> | undefined;
    let finishWalk: ObjectWalker['finish'] = () => ({});
    super((isSaved) => {
      const checker = isSaved ? new SavedObjectsChecker() : new WalkableRaftChecker(keys);
      if (walk !== undefined) finishWalk = checker.walkAlong(...walk);
      return checker;
    });
    this.walkAlong = (...visiting) => {
      walk = visiting;
      return () => this.choose().then(() => finishWalk());
    };
  }

  get meta() {
    return this.chosen instanceof WalkableRaftChecker ? this.chosen.meta : undefined;
  }

  async finish(): Promise<SnapshotReport> {
    return (await this.choose()).finish();
  }

  async partial(): Promise<SnapshotReport> {
    // If the first bytes are refused, the second call still returns their reader.
    return (await this.choose().catch(() => this.choose())).partial();
  }
}

export class BackupWalker extends ChoosingReader<ObjectWalker> implements ObjectWalker {
  /** @param wantsRecord as in `consulWalker` */
  constructor(visitor: ObjectVisitor, wantsRecord?: (path: string) => boolean) {
    super((isSaved) =>
      isSaved
        ? walkerOfChecker(new SavedObjectsChecker(), visitor)
        : consulWalker(visitor, undefined, wantsRecord),
    );
  }

  async finish(): Promise<WalkSummary> {
    return (await this.choose()).finish();
  }
}
