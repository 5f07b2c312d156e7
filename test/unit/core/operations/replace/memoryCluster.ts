import type { DataSite } from '../../../../../src/core/ports';
import type { RestoreRecord } from '../../../../../src/core/model/restoreRecord';
import { PLACES, withWrites, type Files } from '../../../../support/sequences/files';

/** Runs the effect of a port's call. A test can fail before or after it. */
export type Call = <T>(name: string, effect: () => T) => Promise<T>;

/** An engine with one application and its disk, the records in it, and the runs of one machine. */
export class MemoryCluster {
  files: Files = {};
  /** The places that have no volume. A share keeps its files. */
  readonly missing = new Set<string>(PLACES);
  /** Changes when the storage of the places is deleted. */
  storage = 1;
  host = 'node1';
  capacity = Infinity;
  application: { isRunning: boolean; startsWithEngine: boolean } | undefined;
  readonly starts: Files[] = [];
  readonly ownWrites: string[] = [];
  readonly records = new Map<string, RestoreRecord>();
  private readonly runs = new Set<string>();
  private lastRun = 0;

  start(): void {
    this.missing.clear();
    if (this.application?.isRunning !== true) this.starts.push({ ...this.files });
    this.application = { isRunning: true, startsWithEngine: true };
  }

  /** The application writes by itself, if it runs. */
  write(): void {
    if (this.application?.isRunning !== true) return;
    const name = `s${this.ownWrites.length}`;
    this.files = withWrites(this.files, name);
    this.ownWrites.push(name);
  }

  stop(): void {
    this.write();
    if (this.application) this.application.isRunning = false;
  }

  /** Returns the ports of a new process. All earlier processes have ended. */
  site(call: Call): DataSite {
    const { records, runs } = this;
    let running: string | undefined;
    return {
      records: {
        list: () => call('records.list', () => [...records.values()]),
        save: (record) => call('records.save', () => void records.set(record.id, record)),
        delete: (id) => call('records.delete', () => void records.delete(id)),
      },
      runs: {
        begin: async () => {
          const id = String(++this.lastRun).padStart(26, '0');
          await call('runs.begin', () => runs.add(id));
          running = id;
          const end = async (isClean: boolean) => {
            running = undefined;
            await call('runs.end', () => isClean && runs.delete(id));
          };
          return { id, end };
        },
        interrupted: () => call('runs.interrupted', () => [...runs].filter((id) => id !== running)),
        forget: (id) => call('runs.forget', () => void runs.delete(id)),
      },
      hold: async (_, { signal }) => {
        await call('suspend', () => {
          if (this.application) this.application.startsWithEngine = false;
        });
        signal.throwIfAborted();
        await call('stop', () => this.stop());
      },
      release: (_, { signal }) =>
        call('release', () => {
          signal.throwIfAborted();
          if (this.application) this.start();
          return new Map<string, string>();
        }),
    };
  }
}

export function bytesOf(files: Files): number {
  return Object.values(files).reduce((sum, size) => sum + size, 0);
}

export function filesOf(files: Files, ...places: string[]): Files {
  return Object.fromEntries(
    Object.entries(files).filter(([path]) => places.includes(path.charAt(0))),
  );
}
