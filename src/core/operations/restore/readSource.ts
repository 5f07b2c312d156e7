import { TABLES_FORMAT } from '../../model/dumpId';
import type { RestoreChoices } from '../../model/model';
import type { RestorePlan, RestorePlanItem, FileListings } from '../../model/plan';
import { warning, blocker, unlistedCode } from '../../model/planLines';
import type {
  ClusterDependencies,
  RunContext,
  SnapshotReport,
  SystemDefinition,
} from '../../ports';
import { manifestOf, type StoredSource } from '../storedSource';
import { isOtherFileCode } from '../../backups/otherFiles';
import { DATA_DAMAGE, isDataDamage } from '../../incremental/dataDamage';
import { verifyAndList } from './verifyAndList';
import { planFingerprint } from './verifiedSource';

/** The part of a plan that comes from reading the backup. */
export interface SourceReport extends Pick<RestorePlan, 'content' | 'fingerprint'> {
  /** The blocker for a file that can't be restored. `content` is then only what was read before the damage. */
  damage?: RestorePlanItem;
  listings?: FileListings | undefined;
  sourceVersion?: string | undefined;
}

/** Verifies the backup's file, and reports what it contains. */
export async function readSource(
  source: StoredSource,
  deps: ClusterDependencies,
  choices: RestoreChoices,
  context: RunContext,
): Promise<SourceReport> {
  // The version is taken before the verification, so that the restore also notices a write during the verification.
  const sourceVersion = await source.version?.();
  const verified = await verifyAndList(source, deps, choices, context);
  const content = verified.report;
  const fingerprint = planFingerprint(verified.storedSha256, content, deps);
  if (verified.error !== undefined) {
    const { code, message, next } = verified.error;
    const title = isOtherFileCode(code) ? 'The file is not a backup' : 'The backup is damaged';
    const damage = blocker(unlistedCode(code), title, `${message} ${next}`);
    return { content, fingerprint, damage };
  }
  if (isOfOtherClusterType(content, deps.definition)) {
    const damage = blocker(
      'snapshot.otherProduct',
      'This is a backup of another cluster type',
      `Select a backup of ${deps.definition.title}.`,
    );
    return { content, fingerprint, damage };
  }
  return { content, fingerprint, sourceVersion, listings: verified.listings };
}

/**
 * Most cluster types verify only their own format, so another type's backup has failed before this. A type with
 * `otherFormats` verifies any known format, and needs this check.
 */
function isOfOtherClusterType(
  content: SnapshotReport,
  { format, capabilities }: SystemDefinition,
): boolean {
  if (capabilities.otherFormats === undefined) return false;
  const restorable = [format?.id, TABLES_FORMAT, ...capabilities.otherFormats];
  return !restorable.includes(content.format);
}

/** Returns the lines of a plan about the condition of its backup. */
export function sourceLines(source: StoredSource, { damage }: SourceReport): RestorePlanItem[] {
  if (damage !== undefined) return [damage];
  return [...dataDamageLines(source), ...failedRehearsalLines(source)];
}

/** Damage in a repository is only a warning, because the volumes and files that it does not affect can still be restored. */
function dataDamageLines(source: StoredSource): RestorePlanItem[] {
  const manifest = manifestOf(source);
  if (!isDataDamage(manifest?.verification)) return [];
  const detail = `${manifest?.verification?.message ?? ''} The restore may fail halfway. Use another backup if you can.`;
  return [warning(unlistedCode(DATA_DAMAGE), 'Data of this backup is damaged', detail)];
}

/** A failed rehearsal is only a warning, because its cause may be a mistyped key, or affect only a part of the backup. */
function failedRehearsalLines(source: StoredSource): RestorePlanItem[] {
  // Rehearsals are recorded in the backup folder's manifest, as `drill`, also if a copy is read.
  const rehearsal = (source.inFolder?.manifest ?? manifestOf(source))?.drill;
  if (rehearsal === undefined || rehearsal.result === 'ok') return [];
  const detail = `${rehearsal.message ?? ''} Rehearse the backup again first, or use another backup.`;
  return [
    warning('core.rehearsalFailed', 'The last rehearsal of this backup failed', detail.trim()),
  ];
}
