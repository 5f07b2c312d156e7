// The rows of a summary that apply to new and to existing clusters: the schedule, the backup folder, the copy and the alerts.
import { isHostedMode } from '../../core/backups/hostedPolicy';
import { formerRecipients } from '../../core/config/formerRecipients';
import { recipientTitle } from '../../core/config/hookName';
import type { ClusterConfig } from '../../core/config/parse';
import { timeOfDayProblem } from '../../core/config/policy';
import { tellsSomebody } from '../../core/config/tellsSomebody';
import {
  isRemote,
  locationsOf,
  locationText,
  writableLocations,
} from '../../core/copies/copyAddress';
import { applicableEntries } from '../../core/model/sheet';
import { mayBecomeNightly, NIGHTLY } from '../../runtime/setup/nightlySchedule';
import { scheduleText } from '../../sheets/scheduleRecord';
import { counted, listText, truncatedListText } from '../../text/figures';
import { askTestedLocation } from '../copies/addLocation';
import { askNewRecipient, knownRecipients, type NewRecipient } from './askAlerts';
import { RECIPIENT_TYPES } from './askRecipient';
import { readClusters, type SetupCaller } from './caller';
import { askBackupFolder } from './change/askPlace';
import {
  askLocationToRemove,
  askRecipientToRemove,
  readWithoutAdded,
  recipientsOf,
} from './change/askRemoval';
import type { Revision } from './change/revision';
import { type Proposal, readProposed, withProposal } from './proposal';
import { ROW_STEP, type SummaryRow } from './summary';

const REMOVE_SAVED = 'Remove a recipient';

export function protectionRows<P extends Revision>(
  caller: SetupCaller,
  proposal: P,
  config: ClusterConfig,
): SummaryRow<P>[] {
  const isScheduled = Boolean(config.policy?.schedules?.length);
  return applicableEntries([
    (isScheduled || mayBecomeNightly(config.policy ?? {}, proposal.system)) &&
      scheduleRow(caller, proposal, config),
    proposal.system.format !== undefined && backupFolderRow(caller, proposal, config),
    canCopy(proposal, config) && copyRow(caller, proposal, config),
    (isScheduled || tellsSomebody(config.policy)) && alertsRow(caller, proposal, config),
  ]);
}

/** Proposes the location and the recipients of the file's other clusters, if the cluster has none. */
export async function withSharedSettings<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
): Promise<P> {
  const entered = {
    ...proposal,
    location: proposal.location?.isTested ? proposal.location : undefined,
    recipients: proposal.recipients?.filter(({ isShared }) => !isShared) ?? [],
  };
  const config = await readProposed(caller, entered);
  const clusters = await readClusters(caller, proposal.file);
  const [address] = clusters.flatMap(({ policy }) => writableLocations(policy?.copies));
  const lacksCopy = canCopy(proposal, config) && locationsOf(config).length === 0;
  // Enter alone sends no unencrypted backups to a bucket.
  const isSafe = address !== undefined && (config.encryption !== 'none' || !isRemote(address.to));
  const lacksAlerts = Boolean(config.policy?.schedules?.length) && !tellsSomebody(config.policy);
  const shared = knownRecipients(clusters, []).map(({ hook }) => ({ hook, isShared: true }));
  return {
    ...entered,
    ...(lacksCopy && isSafe && { location: { address: address.to, isTested: false } }),
    ...(lacksAlerts && { recipients: shared }),
  };
}

/** Tests a location that was only proposed. */
export async function completeLocation<P extends Proposal>(caller: SetupCaller, proposal: P) {
  const { location } = proposal;
  if (location === undefined) return { proposal, isComplete: true };
  const tested = location.isTested
    ? proposal
    : await withTestedLocation(caller, proposal, location.address);
  return { proposal: tested, isComplete: tested.location?.address === location.address };
}

function canCopy({ system }: Proposal, { policy }: ClusterConfig): boolean {
  return !isHostedMode({ definition: system }, policy?.mode);
}

function scheduleRow<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  { policy }: ClusterConfig,
): SummaryRow<P> {
  const when = scheduleText(policy);
  const kept = policy?.schedules?.reduce((sum, { count }) => sum + count, 0) ?? 0;
  return {
    label: 'Schedule',
    icon: 'calendar',
    value:
      when === undefined
        ? 'none: backups are only made by hand'
        : `${when}, keeps up to ${counted(kept, 'backup')}`,
    isLacking: when === undefined,
    change: () => askSchedule(caller, proposal, policy?.at ?? NIGHTLY.at),
  };
}

async function askSchedule<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  presentTime: string,
): Promise<P> {
  const { dialog, timeZone } = caller;
  const unscheduled = { ...proposal, schedule: undefined, recipients: [] };
  const { policy } = await readProposed(caller, unscheduled);
  const question = { title: 'Schedule', step: ROW_STEP };
  if (!policy?.schedules?.length) {
    const nightly = { icon: 'calendar', label: 'Every night' };
    const none = { icon: 'circle-slash', label: 'None', description: 'back up only by hand' };
    const prompt = 'Select when backups are made';
    const choices = [nightly, none];
    const chosen = await dialog.pick({
      ...question,
      id: 'schedule',
      prompt,
      inline: prompt,
      choices,
    });
    if (chosen === none) return unscheduled;
  }
  const at = await dialog.input({
    ...question,
    id: 'at',
    prompt: 'Enter the time of day. Choose one outside of the busy hours.',
    inline: 'Time of day',
    proposed: presentTime,
    problemOf: timeOfDayProblem,
  });
  return { ...proposal, schedule: { timeZone, at } };
}

function backupFolderRow<P extends Revision>(
  caller: SetupCaller,
  proposal: P,
  config: ClusterConfig,
): SummaryRow<P> {
  const { newFolder } = proposal;
  return {
    label: 'Backup folder',
    icon: 'folder',
    value: newFolder?.path ?? config.backupFolder,
    details: [newFolder && `The backups are moved there from ${config.backupFolder}.`],
    change: () => askBackupFolder(caller, proposal, config, ROW_STEP),
  };
}

function copyRow<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  config: ClusterConfig,
): SummaryRow<P> {
  const { location } = proposal;
  const locations = locationsOf(config).map(locationText);
  const isRefused = config.isEncryptionUndecided === true && locationsOf(config).some(isRemote);
  return {
    label: 'Copy',
    icon: 'cloud',
    value: listText(locations) || 'none: if the backup folder is lost, so are the backups',
    details: [
      location?.warning,
      isRefused && 'Nothing is copied until you encrypt the backups, or set "encryption": "none".',
    ],
    isLacking: locations.length === 0 || isRefused,
    async change() {
      if (location === undefined && (locations.length === 0 || proposal.entry !== undefined))
        return withTestedLocation(caller, proposal);
      if (location === undefined) return addOrRemoveLocation(caller, proposal);
      const other = { icon: 'edit', label: 'Another location' };
      const none = { icon: 'circle-slash', label: 'None' };
      const prompt = `Select what replaces ${locationText(location.address)}`;
      const question = { id: 'copy', title: 'Copy', prompt, inline: prompt, step: ROW_STEP };
      const chosen = await caller.dialog.pick({ ...question, choices: [other, none] });
      if (chosen === none) return { ...proposal, location: undefined };
      const changed = await withTestedLocation(caller, proposal);
      return changed.location === undefined ? proposal : changed;
    },
  };
}

async function addOrRemoveLocation<P extends Proposal>(caller: SetupCaller, proposal: P) {
  const add = { icon: 'add', label: 'Add a location' };
  const remove = { icon: 'remove', label: 'Remove a location' };
  const prompt = 'Select what to change';
  const question = { id: 'copy', title: 'Copy', prompt, inline: prompt, step: ROW_STEP };
  return (await caller.dialog.pick({ ...question, choices: [add, remove] })) === add
    ? withTestedLocation(caller, proposal)
    : askLocationToRemove(caller, proposal, ROW_STEP);
}

/** @param known is tried first */
async function withTestedLocation<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  known?: string,
): Promise<P> {
  const without = { ...proposal, location: undefined };
  const config = await readProposed(caller, without);
  const prompts = caller.locationPrompts(config);
  const found = await askTestedLocation({ ...prompts, machine: caller.machine }, config, known);
  if (found === undefined) return without;
  const location = { address: found.address, isTested: true, warning: found.result.note };
  return { ...proposal, location };
}

function alertsRow<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  config: ClusterConfig,
): SummaryRow<P> {
  const { policy = {}, off } = config;
  const told = [...new Set(recipientsOf(config).map(recipientTitle))];
  // They are only named, because whoever can write to the location may have changed them.
  const former = truncatedListText(formerRecipients(off, policy));
  return {
    label: 'Alerts',
    icon: 'bell',
    value: tellsSomebody(policy)
      ? `to ${listText(told) || 'a hook after each backup'}`
      : 'nobody is told if backups stop',
    details: [
      former !== '' && `Off since the recovery: ${former}. Add again those that you trust.`,
    ],
    isLacking: !tellsSomebody(policy),
    change: () => askAlerts(caller, proposal, config),
  };
}

async function askAlerts<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  config: ClusterConfig,
): Promise<P> {
  const { file, recipients = [] } = proposal;
  const keep = { icon: 'check', label: tellsSomebody(config.policy) ? 'Nobody else' : 'Nobody' };
  const removalLabel = ({ hook }: NewRecipient) => `Do not tell ${recipientTitle(hook)}`;
  const hasSaved = recipientsOf(await readWithoutAdded(caller, proposal)).length > 0;
  const labels = new Set([...recipients.map(removalLabel), ...(hasSaved ? [REMOVE_SAVED] : [])]);
  const removals = [...labels].map((label) => ({ icon: 'bell-slash', label }));
  const known = knownRecipients(await readClusters(caller, file), config.policy?.notices ?? []);
  // A new secret must not get the name of another one of this proposal.
  const readConfig = async () => withProposal(await caller.readConfig(file), proposal);
  const choices = [keep, ...known, ...RECIPIENT_TYPES, ...removals];
  const answer = await askNewRecipient({ ...caller, readConfig }, config, choices);
  if ('ended' in answer) {
    if (answer.ended === REMOVE_SAVED) return askRecipientToRemove(caller, proposal, ROW_STEP);
    const others = recipients.filter((recipient) => removalLabel(recipient) !== answer.ended);
    return { ...proposal, recipients: others };
  }
  if (!answer.hasArrived) return proposal;
  const isReplaced = ({ hook }: NewRecipient) =>
    'heartbeat' in hook && 'heartbeat' in answer.recipient.hook;
  const kept = recipients.filter((recipient) => !isReplaced(recipient));
  return { ...proposal, recipients: [...kept, answer.recipient] };
}
