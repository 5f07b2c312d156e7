import { parseSelector } from '../../../core/model/model';
import type {
  InspectOptions,
  SnapshotChecker,
  SnapshotReport,
  WalkAlong,
} from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { tablesByServer } from '../../../databases/backup/serverTables';
import type { StoredObject } from '../objects/walkedObject';
import { describeGaps } from './gaps';
import { manifestVersionOf } from './layout';
import { Overview } from './overview';
import { ArchiveReader } from './reader';
import { databaseDumpsOf, dumpId, loadsOf, serversOf, readServersOf } from './storedData';
import { endWalk, walkObject } from './walker';

/** They come first in the counts, because a summary shows only the first few. */
const MAIN_KINDS = ['Namespace', 'Deployment', 'StatefulSet', 'Secret', 'ConfigMap', 'Service'];

export class KubernetesChecker implements SnapshotChecker {
  readonly #counts = new Map<string, number>();
  #size = 0;
  #ending: ReturnType<ArchiveReader['finish']> | undefined;
  #walk: ((stored: StoredObject) => void) | undefined;
  /** Empty unless the backup is inspected. */
  readonly overview = new Overview();
  readonly reader = new ArchiveReader((stored) => {
    const { kind } = stored.resource;
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
    this.#size += stored.json.length;
    if (this.inspect) this.overview.add(stored);
    this.#walk?.(stored);
  });

  readonly walkAlong: WalkAlong = (visitor, step) => {
    this.#walk = (stored) => step(() => walkObject(stored, visitor));
    return async () => endWalk(await (this.#ending ??= this.reader.finish()), visitor);
  };

  constructor(private readonly inspect?: InspectOptions) {}

  push(chunk: Uint8Array): Promise<void> {
    return this.reader.push(chunk);
  }

  finish(): Promise<SnapshotReport> {
    return (this.#ending ??= this.reader.finish()).then(() => this.partial());
  }

  partial(): SnapshotReport {
    const { header, summary, bytesIn } = this.reader;
    const only = header?.selection.only?.flatMap((folder) => parseSelector(folder) ?? []);
    const gaps = header && summary?.gaps.length ? describeGaps(summary.gaps, header) : undefined;
    const halfRestored = summary?.halfRestored;
    const dumps = databaseDumpsOf(summary?.data);
    const loads = loadsOf(summary?.data).map((one) => `${one.database.place} ${dumpId(one)}`);
    return {
      format: 'kubernetes',
      identity: defined({
        time: header?.created,
        formatVersion: header?.version,
        size: this.#size,
      }),
      leftOut: defined({ scope: only && { only }, gaps, halfRestored, incomplete: halfRestored }),
      ...defined({
        incremental: summary?.data?.incremental,
        manifestVersion: header && manifestVersionOf(header, summary),
      }),
      ...defined({ tables: summary?.countedTables }),
      ...(serversOf(summary?.data).length > 0 && {
        databases: Object.fromEntries(dumps.map((one) => [dumpId(one), one.contents])),
        tables: tablesByServer(readServersOf(summary?.data)),
      }),
      totalSize: this.#size,
      counts: Object.fromEntries(
        [...this.#counts].sort(([a, ofA], [b, ofB]) => rank(a) - rank(b) || ofB - ofA),
      ),
      facts: defined({
        ...header?.cluster,
        kubernetesVersion: header?.kubernetesVersion,
        ...(loads.length > 0 && { loads }),
      }),
      contentBytes: bytesIn,
    };
  }

  destroy(): void {
    this.reader.destroy();
  }
}

function rank(kind: string): number {
  return MAIN_KINDS.includes(kind) ? MAIN_KINDS.indexOf(kind) : MAIN_KINDS.length;
}
