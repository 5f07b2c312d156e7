import { basename } from 'node:path';
import { readManifestOfFile } from '../../backupFolder/manifestReader';
import { defined } from '../../core/util/defined';
import { coreErrors, type ErrorInfo, isClusterBackupError, toErrorInfo } from '../../core/errors';
import { isOtherFileCode, isUnsupportedFileCode } from '../../core/backups/otherFiles';
import type { StoredSource } from '../../core/operations/storedSource';
import {
  assertMatchesManifest,
  damageBehind,
  openPlainOrDamaged,
} from '../../core/operations/verifySource';
import type {
  DecryptionSecrets,
  Description,
  FileKind,
  InspectedFile,
  KeysQuery,
  ReadBackup,
  RunContext,
  SnapshotFormat,
  TextForm,
} from '../../core/ports';
import { damagedNotice, verifiedNotice } from '../../systems/shared/sheetParts';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import type { SourceRef } from '../storage/sourceRef';
import { readSource } from '../reading/readSource';
import { readToEnd } from '../reading/readToEnd';
import { isDataDamage } from '../../core/incremental/dataDamage';
import type { Verification } from '../../core/model/model';
import { resticErrors } from '../../restic/errors';

interface ReadRequest {
  source: SourceRef;
  decryption: DecryptionSecrets;
}

interface InspectRequest extends ReadRequest {
  /** How to add up the keys. */
  keys?: KeysQuery | undefined;
  /** Set by the page: its view type, whose format is assumed for a file whose bytes and name don't identify one. */
  editor?: string;
}

interface TextRequest extends ReadRequest {
  id?: string | undefined;
  as: TextForm;
}

/** Operations that read a backup once. They throw `core.needsPassphrase`, `core.needsKey` and `openpgp.wrongPassphrase`. */
export const inspectOperations = {
  inspect: (request: InspectRequest, context: RunContext) =>
    readWithManifest(request.source, context, (stored) => inspect(stored, request, context)),
  backupText: (request: TextRequest, context: RunContext) =>
    readWithManifest(request.source, context, (stored) => backupText(stored, request, context)),
};
export type InspectOperations = typeof inspectOperations;

/** As `readSource`, but a file that is opened by its path is also compared with the manifest next to it. */
function readWithManifest<T>(
  source: SourceRef,
  context: RunContext,
  read: (stored: StoredSource) => Promise<T>,
): Promise<T> {
  return readSource(source, context, async (stored) => {
    if (source.kind !== 'file') return read(stored);
    const { path } = source;
    const manifest = await readManifestOfFile(path);
    return read(manifest ? { ...stored, backup: { manifest, path, state: 'present' } } : stored);
  });
}

async function assumedFormat({ backup, name }: StoredSource, editor = '') {
  const { defaultFormatId, editors, formatById, formatOfFile } =
    await import('../../systems/formats');
  const fallback = editors.get(editor) ?? defaultFormatId;
  return formatById(backup?.manifest.format ?? formatOfFile(name) ?? fallback);
}

/** Describes a backup; damage is part of the result. @throws `core.unsupported` if keys are requested and it has none */
async function inspect(
  stored: StoredSource,
  request: InspectRequest,
  context: RunContext,
): Promise<InspectedFile> {
  const { source, decryption, keys, editor } = request;
  const forPage = editor !== undefined;
  const { name, backup } = stored;
  const plainPath = source.kind === 'file' ? source.path : undefined;
  const path = plainPath ?? backup?.path ?? name;
  const options = { path: plainPath, forPage, keys };
  const assumed = await assumedFormat(stored, editor);
  const { FileKindChecker } = await import('../../systems/formatDetection');
  const reader = new FileKindChecker(assumed, basename(path), (format, kind) => {
    if (keys !== undefined && !format.keyed) {
      throw coreErrors.unsupported({ message: `${name} has no keys (${format.title}).` });
    }
    return format.checker({ ...options, kind });
  });
  const result = await readToEnd(stored, decryption, reader, context);
  const { encryption, verification, error } = result;
  const { format, kind } = reader;
  const checker = reader.checker();
  const report = await checker.partial();
  const now = context.clock.now();
  const read = { ...options, kind, report, manifest: backup?.manifest, error, now };
  const description =
    error !== undefined && isUnsupportedFileCode(error.code)
      ? describeUnsupported(kind, error)
      : (format.describe?.(checker, read) ?? describeCounts(format, read));
  if (report.incremental !== undefined && error === undefined)
    description.sheet = withRecordedDamage(description.sheet, backup?.manifest.verification);
  description.notRestorable ??= error && 'Only an intact backup can be restored.';
  // The size of standard input is known only now.
  const { size } = stored;
  const common = { product: kind, encryption, storedBytes: size, verification, report };
  const document = forPage ? {} : { ...common, ...description.document };
  return {
    ...description,
    ...result,
    path,
    size,
    backup,
    document,
    ...defined({ databases: report.databases, tables: report.tables }),
  };
}

/** Only the file of an incremental backup was read. Recorded damage of its data still applies. */
function withRecordedDamage(sheet: Description['sheet'], recorded: Verification | undefined) {
  if (!isDataDamage(recorded)) return sheet;
  const damage = toErrorInfo(resticErrors.damaged({ message: recorded?.message ?? '' }));
  return { ...sheet, verdict: damagedNotice(damage) };
}

/** Says what a file is that no format here can read. That is no damage. */
function describeUnsupported(
  kind: FileKind,
  { code, message: text, next }: ErrorInfo,
): Description {
  const title = isOtherFileCode(code) ? 'Not a supported backup' : 'Made by a newer version';
  return {
    sheet: {
      title: kind.title.replace(/^./, (first) => first.toUpperCase()),
      verdict: { tone: 'warning', title, text, next, code },
    },
    browsable: false,
    notRestorable: text,
    exposes: 'any secrets in it.',
    vendor: {},
  };
}

function describeCounts(format: SnapshotFormat, { report, error }: ReadBackup): Description {
  return {
    browsable: format.walker !== undefined,
    sheet: {
      title: format.title,
      verdict: error
        ? damagedNotice(error)
        : verifiedNotice('All data was read, and the backup is intact.'),
      figures: Object.entries(report.counts).map(([noun, count]) => [count, noun] as const),
    },
  };
}

/**
 * The text of one object, for which only the beginning of the backup may be read; without an ID, all of a backup that is one text.
 *
 * @returns no `text` if the backup has no such object
 * @throws the damage, if it comes before the texts
 */
async function backupText(
  stored: StoredSource,
  { decryption, id, as }: TextRequest,
  context: RunContext,
): Promise<{ text?: string; created?: string }> {
  const { name } = stored;
  const { FileKindChecker } = await import('../../systems/formatDetection');
  const reader = new FileKindChecker(await assumedFormat(stored), name, (format, kind) => {
    if (format.texts !== undefined) return format.checker({ kind });
    throw coreErrors.unsupported({ message: `${name} has no texts to show (${format.title}).` });
  });
  const deps = { encryptor: await loadEncryptor(), decryption };
  const plain = await openPlainOrDamaged(stored, deps, context, 'Reading');
  const textsSoFar = () => reader.chosen && reader.format.texts?.(reader.chosen);
  let isReadToEnd = false;
  try {
    for await (const chunk of plain.stream as AsyncIterable<Buffer>) {
      await reader.push(chunk);
      if (textsSoFar()?.hasAll) break;
    }
    if (!textsSoFar()?.hasAll) {
      await reader.finish();
      isReadToEnd = true;
    }
  } catch (error) {
    const damage = await damageBehind(error, stored, context);
    if (damage !== undefined) await stored.onDamage?.(damage);
    // The texts before the damage are still shown.
    if (!isClusterBackupError(error) || textsSoFar() === undefined) throw error;
  } finally {
    plain.stream.destroy();
  }
  if (isReadToEnd) assertMatchesManifest(stored, await plain.storedSha256(), plain.storedBytes());
  const texts = textsSoFar();
  return defined({ text: texts?.text(id, as), created: texts?.created });
}
