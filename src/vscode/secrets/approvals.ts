import { createHash } from 'node:crypto';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { BackupScope } from '../../core/model/model';
import type { SystemDefinition } from '../../core/ports';
import type { BackupPlace } from '../../flows/setup/caller';
import { systemById } from '../../systems/registry';
import { textAt, valueAt } from '../../systems/shared/jsonValues';
import { editorErrors } from '../editorErrors';
import type { Services } from '../services';
import { fitDialog } from '../ui/messages/dialog';
import { incrementalSettingsIn, RESTIC_IMAGE } from '../../core/incremental/settings';
import { applicableEntries } from '../../core/model/sheet';

/**
 * The parts of a backup that the user must approve, because anyone who can edit the configuration could request them.
 */
interface SensitiveAccess {
  /** One line of text for each request. */
  lines: string[];
  /** Changes when a request changes, or the encryption does. */
  fingerprint: string;
  /** It is only what an entry without further fields does. */
  isDefault: boolean;
}

type ApprovalServices = Pick<Services, 'context' | 'ui'>;

/**
 * Asks the user to allow a backup to read secrets or to run commands in containers. An approval lasts until the request
 * changes.
 */
export async function askApproval(
  services: ApprovalServices,
  cluster: ResolvedCluster,
  scope: BackupScope | undefined,
): Promise<void> {
  const sensitive = sensitiveAccessOf(cluster, scope);
  if (sensitive === undefined || (await isApproved(services, cluster, sensitive))) return;
  const { name } = cluster.connected;
  await services.ui.confirm({
    ...fitDialog(`Allow this for backups of "${name}"?`, [
      ...sensitive.lines,
      describeWhoCanDecrypt(cluster),
    ]),
    accept: 'Allow',
  });
  await services.context.secrets.store(approvalKey(cluster), sensitive.fingerprint);
}

/** Records that the user has allowed, on another screen, what a backup of the whole cluster does. */
export async function approve(
  { context }: Pick<ApprovalServices, 'context'>,
  cluster: ResolvedCluster,
) {
  const sensitive = sensitiveAccessOf(cluster, undefined);
  if (sensitive !== undefined)
    await context.secrets.store(approvalKey(cluster), sensitive.fingerprint);
}

/** See `SetupCaller.copyApproval`. */
export async function copyApproval(
  { context: { secrets } }: Pick<ApprovalServices, 'context'>,
  from: BackupPlace,
  to: BackupPlace,
): Promise<void> {
  const fingerprint = await secrets.get(keyAt(from));
  if (fingerprint !== undefined) await secrets.store(keyAt(to), fingerprint);
}

/**
 * Checks the approval of a scheduled backup, which can't prompt.
 *
 * @throws `editor.notAllowed` if the user has not approved it yet
 */
export async function assertApproved(
  services: ApprovalServices,
  cluster: ResolvedCluster,
  scope: BackupScope | undefined,
): Promise<void> {
  const sensitive = sensitiveAccessOf(cluster, scope);
  if (sensitive === undefined || (await isApproved(services, cluster, sensitive))) return;
  throw editorErrors.notAllowed({
    message: `Scheduled backups of "${cluster.connected.name}" wait for your permission. ${sensitive.lines.join(' ')}`,
  });
}

async function isApproved(
  { context }: Pick<ApprovalServices, 'context'>,
  cluster: ResolvedCluster,
  { fingerprint, isDefault }: SensitiveAccess,
): Promise<boolean> {
  const approved = await context.secrets.get(approvalKey(cluster));
  if (approved !== undefined || !isDefault) return approved === fingerprint;
  // A default needs no consent, but a later change of who can decrypt it does.
  await context.secrets.store(approvalKey(cluster), fingerprint);
  return true;
}

function sensitiveAccessOf(
  { connected, encryption }: ResolvedCluster,
  scope: BackupScope | undefined,
): SensitiveAccess | undefined {
  const definition = systemById(connected.system);
  const storesValues =
    valueAt(connected.connection, 'secretValues') === true && encryption.kind !== 'none';
  const parts = secretParts(definition, storesValues ? { parts: ['secrets'] } : scope).map(
    ({ title }) => `The backup contains: ${title}.`,
  );
  const commands = (definition?.commands?.(connected.connection) ?? []).map(
    (command) => `A container runs: ${command}`,
  );
  const { image = RESTIC_IMAGE, bucket } = incrementalSettingsIn(connected.connection) ?? {};
  const relayImage = textAt(connected.connection, 'relayImage');
  const lines = applicableEntries([
    ...parts,
    ...commands,
    image !== RESTIC_IMAGE && `A container of this image reads all data: ${image}`,
    relayImage !== undefined && `This image gets root access to each node: ${relayImage}`,
    bucket !== undefined &&
      `Helper containers get your keys for this bucket, and write to it: ${bucket}`,
  ]);
  if (lines.length === 0) return undefined;
  const fingerprint = createHash('sha256')
    .update(JSON.stringify([lines, encryption]))
    .digest('hex');
  const isDefault = lines.length === parts.length && secretParts(definition, scope).length === 0;
  return { lines, fingerprint, isDefault };
}

function secretParts(definition: SystemDefinition | undefined, scope: BackupScope | undefined) {
  const { parts = [] } = definition?.capabilities ?? {};
  return parts.filter(({ id, encrypted }) => encrypted === true && scope?.parts?.includes(id));
}

function describeWhoCanDecrypt({ encryption }: ResolvedCluster): string {
  if (encryption.kind === 'none') return 'Anyone who can read the backup can open it.';
  if (encryption.kind === 'passphrase') return 'Anyone who has the passphrase can open the backup.';
  // Includes the checksum, because the file at the same path may contain another key by now.
  const keys = encryption.publicKeys.map((key) =>
    typeof key === 'string'
      ? `a key (${shortChecksum(key)})`
      : `${key.path} (${shortChecksum(key.bytes)})`,
  );
  return `The owners of these keys can open the backup: ${keys.join(', ')}.`;
}

/** Returns `SHA-256 7692c3ad3540bb80…`: the start of what `sha256sum` prints. */
function shortChecksum(key: string | Uint8Array): string {
  return `SHA-256 ${createHash('sha256').update(key).digest('hex').slice(0, 16)}…`;
}

/** Approvals are kept in VS Code's secret storage, because a configuration file can't write there. */
function approvalKey({ connected: { name }, backupFolder }: ResolvedCluster): string {
  return keyAt({ name, backupFolder });
}

function keyAt({ name, backupFolder }: BackupPlace): string {
  return `allowed:${createHash('sha256')
    .update(JSON.stringify([name, backupFolder]))
    .digest('hex')}`;
}
