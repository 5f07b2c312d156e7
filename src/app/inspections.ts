import { basename } from 'node:path';
import { defined } from '../core/defined';
import { coreErrors } from '../core/errors';
import type { ErrorInfo } from '../core/errors';
import type {
  DecryptionSecrets,
  Inspected,
  InspectReader,
  KeysQuery,
  ReadFile,
  RunContext,
  SnapshotChecker,
  SnapshotReport,
} from '../core/ports';
import { FileByBytes } from '../systems/byBytes';
import { formatById, formatOfFile, usualFormat } from '../systems/formats';
import { bytesText } from '../text/figures';
import { fields, encryptionText, holdsText } from '../text/terminal';
import { openKnown } from './parts';
import type { SourceRef } from './parts';
import { readThrough } from './readThrough';

/** What `inspect` prints of a backup. */
export interface InspectedBackup extends Inspected {
  document: object;
  /** Set for a damaged one: what is wrong with it. The rest is what could be read. */
  error?: ErrorInfo;
}

export interface Inspections {
  /**
   * @param p.keys are added up, where the format has some
   * @throws `core.needsPassphrase`, `core.needsKey`, `openpgp.wrongPassphrase`, `core.unsupported` where it has no keys
   */
  inspect(
    p: { source: SourceRef; decryption: DecryptionSecrets; keys?: KeysQuery | undefined },
    c: RunContext,
  ): Promise<InspectedBackup>;
}

export function createInspections(): Inspections {
  return {
    async inspect({ source, decryption, keys }, context) {
      const stored = await openKnown(source, context.log);
      const { name, backup } = stored;
      const manifest = backup?.manifest;
      const path = source.kind === 'file' ? source.path : (backup?.path ?? name);
      const format = await formatById(manifest?.format ?? formatOfFile(name) ?? usualFormat);
      const reader = new FileByBytes<SnapshotChecker & Partial<InspectReader>>(
        format,
        basename(path),
        (of, kind) => {
          if (keys !== undefined && of.keyed !== true) {
            throw coreErrors.unsupported({ message: `${name} has no keys (${of.title}).` });
          }
          const file = { kind, path: source.kind === 'file' ? path : undefined };
          return of.inspector?.(file, keys) ?? of.checker();
        },
      );
      const { encryption, verification, error } = await readThrough(
        stored,
        decryption,
        reader,
        context,
      );
      const { kind } = reader;
      // Of standard input it is known only now.
      const { size } = stored;
      const report = await reader.partial();
      const read = {
        ...{ path, size, kind, manifest, encryption, error },
        now: context.clock.now(),
      };
      const { document, ...told } = (await reader.reader()).inspected?.(read) ?? {
        text: plainText(read, report),
      };
      return {
        ...told,
        document: {
          product: kind,
          encryption,
          storedBytes: size,
          verification,
          report,
          ...document,
        },
        ...defined({ error }),
      };
    },
  };
}

/** Of a backup whose system has no words of its own for it. */
function plainText(
  { kind, path, size, encryption, error }: ReadFile,
  { counts }: SnapshotReport,
): string {
  return fields([
    ['Kind', kind.title],
    ['Contents', holdsText(undefined, counts)],
    ['File', `${path}, ${bytesText(size)}`],
    ['Encrypted', encryptionText(encryption)],
    ['Verified', error === undefined ? 'intact' : 'DAMAGED: only the readable part is shown'],
  ]);
}
