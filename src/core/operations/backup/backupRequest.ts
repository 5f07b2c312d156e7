import { encryptionAdvice } from '../../advice';
import { defined } from '../../util/defined';
import { coreErrors } from '../../errors';
import { type BackupChoices, type BackupScope, labelProblem } from '../../model/model';
import type { SystemDefinition, BackupRequest, Standstill, ClusterDependencies } from '../../ports';
import type { ClusterCheckOptions } from './clusterCheck';

export interface BackupOptions
  extends BackupChoices, ClusterCheckOptions, Pick<BackupRequest, 'countedTables'> {
  /** Set for the safety backup of a restore that stops programs. */
  standstill?: Standstill | undefined;
  /** Replaces the file ending of the cluster type. */
  ending?: string;
  /** See `recordNewBackup`. */
  listedBefore?: string[];
}

/**
 * Validates the user's choices for the cluster type, and returns the request for its adapter.
 *
 * @throws `core.badLabel`, `core.unsupported`, `core.needsEncryption`
 */
export function toBackupRequest(deps: ClusterDependencies, options: BackupOptions): BackupRequest {
  const { label, scope, on, answers } = options;
  const { definition, encryption, repositories } = deps;
  assertValidLabel(label, definition);
  const mode = validMode(definition, options.mode);
  // The scope of a safety backup comes from the adapter, which may choose more than a user can.
  if (scope !== undefined && options.origin?.kind !== 'safety') assertValidScope(definition, scope);
  assertRequiredEncryption(deps, scope);
  return { mode, ...defined({ label, repositories }), scope, on, encryption, answers };
}

/** Returns the requested mode, or else the cluster type's first. */
function validMode(
  { title, capabilities }: SystemDefinition,
  requested: string | undefined,
): string {
  const supported = capabilities.modes.map(({ id }) => id);
  const mode = requested ?? supported[0];
  if (mode !== undefined && supported.includes(mode)) return mode;
  throw coreErrors.unsupported({
    message: `${title} has no backup mode "${mode ?? ''}".`,
    next: `Use one of: ${supported.join(', ')}.`,
  });
}

/** Returns the first mode whose backups are stored on the platform. */
export function hostedMode({ definition }: ClusterDependencies): string | undefined {
  return definition.capabilities.modes.find(({ hosted }) => hosted === true)?.id;
}

/** @throws `core.badLabel` */
export function assertValidLabel(label = '', system?: SystemDefinition): void {
  const problem = labelProblem(label, system);
  if (problem === undefined) return;
  throw coreErrors.badLabel({ message: `The label "${label}" can't be used: ${problem}` });
}

/** @throws `core.needsEncryption` if a chosen part requires encryption and the backups are not encrypted */
function assertRequiredEncryption(
  { name, definition, encryption }: ClusterDependencies,
  scope?: BackupScope,
): void {
  if (encryption.kind !== 'none') return;
  const { parts = [] } = definition.capabilities;
  const part = parts.find(({ id, encrypted }) => encrypted === true && scope?.parts?.includes(id));
  if (part === undefined) return;
  throw coreErrors.needsEncryption({
    message: `"${part.title}" is only backed up if the backups are encrypted, and those of "${name}" are not.`,
    next: encryptionAdvice(name),
  });
}

/** @throws `core.unsupported` if the scope is empty, or names a part or an object type that the cluster type lacks */
function assertValidScope({ title, capabilities }: SystemDefinition, scope: BackupScope): void {
  const parts = capabilities.parts?.map(({ id }) => id);
  const objectTypes = capabilities.contents?.scopes;
  const refusal = (message: string, supported: readonly string[] | undefined) =>
    coreErrors.unsupported({
      message,
      next: supported ? `Choose from: ${supported.join(', ')}.` : 'Back up the whole cluster.',
    });

  const wrongType = scope.only?.find(({ kind }) => !objectTypes?.includes(kind))?.kind;
  if (wrongType !== undefined)
    throw refusal(
      `You can't select the object type "${wrongType}" for a backup of ${title}.`,
      objectTypes,
    );
  const wrongPart = scope.parts?.find((id) => !parts?.includes(id));
  if (wrongPart !== undefined)
    throw refusal(`You can't select the part "${wrongPart}" for a backup of ${title}.`, parts);
  if (scope.parts?.length === 0) throw refusal('Nothing was selected for the backup.', parts);
}
