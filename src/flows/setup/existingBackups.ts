import type { BackupList } from '../../core/backups/backupList';
import type { ClusterConfig } from '../../core/config/parse';
import type { SecretLookup } from '../../core/config/secrets';
import { backupsIn, prunedStorages } from '../../core/policy/prunedStorages';
import { decideRetention, hasRetentionLimits } from '../../core/retention/decide';
import { fieldsToKeep } from '../../core/retention/keepExisting';
import { resolveCluster } from '../../runtime/cluster/resolvedCluster';
import { verdictSourcesOf } from '../../runtime/cluster/verdictSources';
import { counted } from '../../text/figures';
import { readClusters, type SetupCaller } from './caller';
import { previousOf, type Proposal, readProposed, typedSecretsOf } from './proposal';

/** Widens the retention of a proposal until it keeps the backups that its cluster has, wherever they are stored. */
export async function withExistingKept<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
): Promise<P> {
  const { name, file, system, entry, location } = proposal;
  const plain = { ...proposal, existing: undefined };
  const config = await readProposed(caller, {
    ...plain,
    location: location?.isTested ? location : undefined,
  });
  const { backupFolder, policy = {} } = config;
  const key = JSON.stringify([name, backupFolder, policy.copies, policy.schedules, policy.mode]);
  if (proposal.existing?.key === key) return proposal;
  const configured = entry ? [] : await readClusters(caller, file);
  const isChosen = configured.some(
    (other) => other.name === name && other.policy?.schedules?.length,
  );
  if (isChosen || !hasRetentionLimits(policy)) return plain;

  const list = await listBackups(caller, proposal, config);
  const [storage] = prunedStorages(system.capabilities.modes, policy);
  const backups = backupsIn(storage, list.backups);
  const now = new Date();
  const unpruned = backups.filter(({ copyOnly }) => copyOnly !== 'deleted');
  // The user has chosen the policy of a removed cluster, so it needs no room, as long as it deletes nothing at once.
  const isPrevious =
    previousOf(proposal)?.entry?.['policy'] !== undefined &&
    decideRetention(policy, unpruned, now).decisions.every(({ keptBy }) => keptBy.length > 0);
  const needed = isPrevious ? {} : fieldsToKeep(policy, backups, now);
  // The limits for manual backups of a configured cluster are the user's.
  const fields = entry ? needed : { ...(needed.schedules && { schedules: needed.schedules }) };
  const unlisted = list.unknown.find(({ what }) => what === 'backupFolder' || what === 'location');
  const { dialog } = caller;
  if (unlisted !== undefined && policy.schedules?.length) {
    dialog.note(
      `No schedule is set, because it might delete backups that can't be listed now: ${unlisted.error.message} Correct that, and then add a schedule.`,
      'warning',
    );
    return { ...proposal, existing: { key, fields: { ...fields, schedules: [] } } };
  }
  if (fields.schedules?.length === 0)
    dialog.note(
      `No schedule is set, because it would delete backups that "${name}" already has.`,
      'warning',
    );
  else if (Object.keys(fields).length > 0)
    dialog.note(
      `"${name}" already has ${counted(backups.length, 'backup')}. Its policy has room for them, and for as many new ones.`,
    );
  return { ...proposal, existing: { key, fields } };
}

async function listBackups(
  { machine, secrets }: SetupCaller,
  proposal: Proposal,
  config: ClusterConfig,
): Promise<BackupList> {
  const typed = typedSecretsOf(proposal);
  const lookUp: SecretLookup = async (need) => typed[need.field] ?? secrets.stored(need);
  const resolve = () => resolveCluster({ ...config, encryption: 'none' }, proposal.system, lookUp);
  const sources = await verdictSourcesOf(config, resolve);
  return machine.call('clusterBackups', { ...sources, locations: 'always' });
}
