import { type OffSetting, settingName } from '../../core/config/offSettings';
import type { ClusterConfig } from '../../core/config/parse';
import { locationText } from '../../core/copies/copyAddress';
import { applicableEntries } from '../../core/model/sheet';
import type { ProposedCluster } from '../../runtime/newMachine/recoveredCluster';
import { fieldLines, remarkOf, rivalsWarning, sizeText } from '../../sheets/recoveredCluster';
import { schedulesText } from '../../sheets/retention';
import { counted, listText } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { type Confirmation, fitSummaryDialog } from '../ui/messages/dialog';

const MAX_LISTED_BACKUPS = 10;

const OFF_WORDS = new Map([
  ['policy.rehearse', 'rehearsals'],
  ['policy.before', 'hooks'],
  ['policy.after', 'hooks'],
  ['policy.heartbeat', 'the heartbeat'],
  ['policy.notices', 'notifications'],
  ['copies', 'other locations'],
  ['dumps', 'dump commands'],
  ['encryption.publicKeys', 'other recipients'],
]);

/** Names the settings that are off: "hooks and rehearsals". */
export function offWords(off: readonly OffSetting[]): string {
  return listText([...new Set(off.map(settingName).map((name) => OFF_WORDS.get(name) ?? name))]);
}

/**
 * The question before a cluster from a location is added.
 *
 * @param storedConnection the fields of the connection that the user has not typed. They decide who gets this machine's
 * secrets, so they must be read.
 */
export function recoveryDialog(
  { at, found, stored, settings, ownLocation, off }: ProposedCluster,
  config: Pick<ClusterConfig, 'encryption' | 'policy' | 'backupFolder'>,
  storedConnection: object,
): Confirmation {
  const { schedules = [], copies = [] } = config.policy ?? {};
  const count = counted(found.backups.length, 'backup');
  const backups = found.backups.slice(0, MAX_LISTED_BACKUPS).map((one) => {
    const facts = [timeText(one.created), sizeText(one), remarkOf(one, found.restorable)];
    return facts.filter(Boolean).join(', ');
  });
  const { policy, ...others } = settings;
  const { schedules: _, ...rules } = { schedules, ...(policy as object | undefined) };
  const summary = applicableEntries([
    copies.some(({ readOnly }) => readOnly)
      ? 'The restore plan opens next. The location is only read.'
      : 'The restore plan opens next. Nothing is restored yet.',
    schedules.length > 0 && `Schedule: ${schedulesText(schedules)} backups.`,
    off.length > 0 && `Off until you turn them on: ${offWords(off)}.`,
  ]);
  const mustRead = [
    rivalsWarning(found),
    config.encryption === 'none' && 'Its backups are not encrypted.',
    stored === undefined && 'No stored configuration could be read.',
    ...fieldLines(storedConnection),
    ...fieldLines(ownLocation).map((line) => `Copies: ${line}`),
  ];
  const more = [
    [...fieldLines({ ...others, ...rules }), `Backup folder: ${config.backupFolder}`].join('\n'),
    found.machines[0] && `The newest backup was made by ${found.machines[0].name}.`,
    stored !== undefined && `The configuration is from ${timeText(stored.written)}.`,
    schedules.length > 0 && 'The schedules wait until the cluster is restored.',
    [`${count} at ${locationText(at)}:`, ...backups].join('\n'),
  ];
  const question = `Add cluster "${found.name}" with ${count}?`;
  return { ...fitSummaryDialog(question, summary, mustRead, more), accept: 'Add Cluster' };
}
