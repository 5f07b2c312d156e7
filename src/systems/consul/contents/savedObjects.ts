import * as z from 'zod';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { coreErrors } from '../../../core/errors';
import { SOME_OBJECTS_VERSION } from '../../../core/model/formatVersions';
import type { SnapshotChecker, SnapshotReport, WalkAlong, WalkedObject } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { parseJson } from '../../../core/util/parseJson';
import { Gunzip } from '../../shared/gunzip';
import type { RecordFields } from '../../shared/raft/msgpack';
import { exportKey, keyObjectOf, recordObjectOf } from './objects';
import { liveKeySchema } from '../api/liveKey';
import { SAVED_OBJECTS_KIND, SAVED_OBJECTS_MARK } from '../snapshot/savedObjectsMark';

/** For a line, which has a record in base64, and for the paths of all missing objects. */
const MAX_KEPT_BYTES = 96 << 20;
const LINE_FEED = 0x0a;

const headSchema = z.object({
  format: z.literal(SAVED_OBJECTS_MARK),
  version: z.literal(1),
  created: z.iso.datetime(),
});

const keySchema = liveKeySchema
  .omit({ Key: true })
  .extend({ Flags: z.string().regex(/^\d{1,20}$/) });
type SavedKey = z.infer<typeof keySchema>;

const lineSchema = z.union([
  /** With neither `key` nor `record`, the object did not exist. */
  z.object({
    path: z.string().regex(/^[a-z]+\/./s),
    key: keySchema.optional(),
    record: z.record(z.string(), z.unknown()).optional(),
  }),
  z.object({ objects: z.number() }),
]);
export type SavedLine = z.infer<typeof lineSchema>;

/** Converts a key to the form that it has in a snapshot. */
function recordFieldsOf({ Value, Flags, Session = '', ...indexes }: SavedKey): RecordFields {
  const flags = BigInt(Flags);
  return {
    ...indexes,
    Value: Buffer.from(Value ?? '', 'base64'),
    Flags: flags > Number.MAX_SAFE_INTEGER ? flags : Number(flags),
    Session: Buffer.from(Session),
  };
}

/** Verifies and walks a safety backup of single objects. */
export class SavedObjectsChecker implements Required<SnapshotChecker> {
  readonly #gunzip = new Gunzip((chunk) => this.#splitLines(chunk));
  readonly #lineParts: Buffer[] = [];
  readonly #folders = new Set<string>();
  readonly #missing: string[] = [];
  #lineBytes = 0;
  #missingBytes = 0;
  #totalSize = 0;
  #objects = 0;
  #created: string | undefined;
  #hasEnded = false;
  #result: Promise<SnapshotReport> | undefined;
  #visit: ((object: () => WalkedObject) => void) | undefined;

  readonly walkAlong: WalkAlong = (visitor, step) => {
    this.#visit = (object) => step(() => visitor.object(object()));
    const coverage = [{ prefix: '', depth: 0, isCovered: false, except: this.#missing }];
    return () => this.finish().then(() => ({ exportObject: exportKey, coverage }));
  };

  push(chunk: Uint8Array): Promise<void> {
    return this.#gunzip.push(chunk);
  }

  finish(): Promise<SnapshotReport> {
    return (this.#result ??= this.#gunzip.finish().then(() => {
      if (this.#hasEnded && this.#lineBytes === 0) return this.partial();
      throw snapshotErrors.truncated({ message: 'The safety backup ends before its last line.' });
    }));
  }

  partial(): SnapshotReport {
    const totalSize = this.#totalSize;
    const only = [...this.#folders].map((kind) => ({ kind, name: '' }));
    return {
      format: SAVED_OBJECTS_KIND.id,
      manifestVersion: SOME_OBJECTS_VERSION,
      identity: defined({ time: this.#created, size: totalSize }),
      leftOut: { scope: { only } },
      totalSize,
      counts: {},
      facts: { savedObjects: this.#objects, missingObjects: this.#missing.length },
      contentBytes: this.#gunzip.bytesIn,
    };
  }

  destroy(): void {
    this.#gunzip.destroy(coreErrors.cancelled({ message: 'The check was stopped.' }));
  }

  #splitLines(chunk: Buffer): void {
    this.#totalSize += chunk.length;
    let start = 0;
    for (let end; (end = chunk.indexOf(LINE_FEED, start)) >= 0; start = end + 1) {
      const parts = [...this.#lineParts.splice(0), chunk.subarray(start, end)];
      this.#lineBytes = 0;
      this.#readLine(Buffer.concat(parts).toString());
    }
    this.#lineParts.push(chunk.subarray(start));
    this.#lineBytes += chunk.length - start;
    if (Math.max(this.#lineBytes, this.#missingBytes) <= MAX_KEPT_BYTES) return;
    throw snapshotErrors.tooLarge({
      message: 'A line of the safety backup, or its list of created objects, has more than 96 MiB.',
    });
  }

  #readLine(text: string): void {
    if (this.#created === undefined) {
      this.#created = parseJson(text, headSchema)?.created;
      if (this.#created === undefined) throw this.#badLine();
      return;
    }
    const line = this.#hasEnded ? undefined : parseJson(text, lineSchema);
    if (line === undefined) throw this.#badLine();
    if ('objects' in line) {
      if (line.objects !== this.#objects) throw this.#badLine();
      this.#hasEnded = true;
      return;
    }
    const { path, key, record } = line;
    this.#objects++;
    this.#folders.add(path.slice(0, path.indexOf('/')));
    if (key !== undefined) this.#visit?.(() => keyObjectOf(path, recordFieldsOf(key)));
    else if (record !== undefined)
      this.#visit?.(() => recordObjectOf(path, record as RecordFields));
    else {
      this.#missing.push(path);
      this.#missingBytes += text.length;
    }
  }

  #badLine(): Error {
    const line = this.#created === undefined ? 1 : this.#objects + 2;
    return snapshotErrors.badRecord({ message: `Line ${line} of the safety backup is not valid.` });
  }
}
