import { join } from 'node:path';
import { openWalker } from '../../core/contents/checkedWalk';
import { coreErrors } from '../../core/errors';
import { TABLES_FORMAT } from '../../core/model/dumpId';
import type { RunContext } from '../../core/model/run';
import { readStart } from '../../core/util/chunks';
import { openPlain, type StoredSource } from '../../core/operations/storedSource';
import type { SnapshotFormat, SystemDefinition, ClusterDependencies } from '../../core/ports';
import { userFolders } from '../../host/environment/userFolders';
import type { AdapterEnvironment } from './withAdapter';
import { openEncryptedTempFile } from '../../host/state/encryptedTempFile';

/* Decides which format's checker reads a file. */

/**
 * Returns the format of a system's backups, or a placeholder that throws if the system stores none in a backup folder.
 */
export async function formatOfSystem({ title, format }: SystemDefinition): Promise<SnapshotFormat> {
  if (format !== undefined) return format.load(() => import('../../systems/formats'));
  return {
    id: 'none',
    title,
    checker: () => {
      throw coreErrors.unsupported({
        message: `Backups of ${title} are stored on the platform, not in a backup folder.`,
      });
    },
  };
}

/**
 * Returns the format of a source. The manifest decides; without one, the bytes, then the file name, then the `system`
 * parameter.
 */
export async function formatOfSource(
  source: StoredSource,
  system?: string,
): Promise<SnapshotFormat> {
  const { defaultFormatId, formatById, formatOfFile } = await import('../../systems/formats');
  const { autoDetectingFormat } = await import('../../systems/formatDetection');
  // A backup that was overwritten with a file of another format must not pass as intact.
  const stated = (source.backup?.manifest ?? source.outdatedManifest)?.format;
  const format = await formatById(
    stated ?? formatOfFile(source.name, system) ?? system ?? defaultFormatId,
  );
  const { env } = process;
  return withWalkSettings(stated === undefined ? autoDetectingFormat(format) : format, {
    env,
    state: userFolders(env).state,
  });
}

/** Returns the format in which a cluster reads the source of a restore. */
export async function formatToRestore(
  source: StoredSource,
  deps: ClusterDependencies,
  context: RunContext,
): Promise<SnapshotFormat> {
  const { definition } = deps;
  if (definition.capabilities.otherFormats !== undefined)
    return formatOfSource(source, deps.format.id);
  const { diagnosingFormat } = await import('../../systems/formatDetection');
  const format = source.backup === undefined ? diagnosingFormat(deps.format) : deps.format;
  if (definition.loadDatabases === undefined) return format;
  const { detectFileKind, formatById, formatOfFile } = await import('../../systems/formats');
  const stated = source.backup?.manifest.format ?? formatOfFile(source.name);
  const id = stated ?? detectFileKind(await plainStartOf(source, deps, context)).id;
  return id === TABLES_FORMAT ? formatById(id) : format;
}

/** Returns the first plain bytes, or none after a failure. The verification meets that failure again, and reports it. */
async function plainStartOf(
  source: StoredSource,
  { encryptor, decryption }: ClusterDependencies,
  context: RunContext,
): Promise<Buffer> {
  return openPlain(source, encryptor, decryption, { ...context, progress: () => undefined }, '')
    .then(({ stream }) => readStart(stream, 512))
    .catch(() => Buffer.alloc(0));
}

/** Gives the format's walker an encrypted temporary file, for content that it has to read twice. */
export function withWalkSettings(
  format: SnapshotFormat,
  { env, state }: AdapterEnvironment,
): SnapshotFormat {
  if (format.walker === undefined) return format;
  const openTempFile = () => openEncryptedTempFile(join(state, 'scratch'));
  return { ...format, walker: (visitor) => openWalker(format, visitor, { env, openTempFile }) };
}
