import { basename } from 'node:path';
import { defined } from '../core/defined';
import type { CopyNote } from '../core/operations/copyNotes';
import type { DecryptionSecrets, RunContext, Summary, SummaryReader } from '../core/ports';
import { plainSummary } from '../core/summary';
import { FileByBytes } from '../systems/byBytes';
import { formatById, formatOfFile } from '../systems/formats';
import { openKnown } from './parts';
import { readThrough } from './readThrough';
import type { ReadThrough } from './readThrough';

/** A file that was read to its end, or to where it is damaged. */
export interface OpenedBackup extends ReadThrough {
  /** Bytes as stored. */
  size: number;
  summary: Summary;
  /** What the vault says of its copies. */
  copies?: CopyNote[];
}

/** What is in a file at a glance, whatever system's it is. */
export interface Summaries {
  /**
   * @param p.assumed id of the format that it is read as where neither its bytes nor its name tell
   * @throws `core.needsPassphrase`, `core.needsKey`, `openpgp.wrongPassphrase`, `config.unreadable`
   */
  summary(
    p: { path: string; assumed: string; decryption: DecryptionSecrets },
    c: RunContext,
  ): Promise<OpenedBackup>;
}

export function createSummaries(): Summaries {
  return {
    async summary({ path, assumed, decryption }, context) {
      const stored = await openKnown({ kind: 'file', path }, context.log);
      const manifest = stored.backup?.manifest;
      const format = await formatById(manifest?.format ?? formatOfFile(path) ?? assumed);
      const reader = new FileByBytes<SummaryReader>(
        format,
        basename(path),
        (of, kind) => of.summary?.({ kind, path }) ?? plainSummary(of),
      );
      const read = await readThrough(stored, decryption, reader, context);
      const about = { kind: reader.kind, manifest, error: read.error, now: context.clock.now() };
      const summary = await (await reader.reader()).sumUp(about);
      const copies = manifest?.copies;
      return { size: stored.size, ...read, summary, ...defined({ copies }) };
    },
  };
}
