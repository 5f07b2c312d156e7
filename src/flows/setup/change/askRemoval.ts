// Removing a location or a recipient.
import { removeHeartbeat, removeRow, rowsOf } from '../../../core/config/edit';
import { hookName, recipientTitle } from '../../../core/config/hookName';
import type { ClusterConfig } from '../../../core/config/parse';
import { tellsSomebody } from '../../../core/config/tellsSomebody';
import { locationsOf, locationText } from '../../../core/copies/copyAddress';
import { applicableEntries } from '../../../core/model/sheet';
import { capitalised } from '../../../text/figures';
import type { WizardStep } from '../../dialog';
import type { SetupCaller } from '../caller';
import { type Proposal, readProposed, withProposal } from '../proposal';
import { withEdit } from './revision';

const COPIES = ['copies'];
const NOTICES = ['policy', 'notices'];

/** The row is found by its value, because the file may change before it is saved. */
async function withoutRow<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  list: string[],
  index: number,
): Promise<P> {
  const shown = withProposal(await caller.readConfig(proposal.file), proposal);
  const row = rowsOf(shown, proposal.name, list)[index];
  return withEdit(proposal, (text, cluster) => removeRow(text, cluster, list, row));
}

/** Returns the cluster without the location and the recipients that a proposal adds. */
export function readWithoutAdded(caller: SetupCaller, proposal: Proposal): Promise<ClusterConfig> {
  return readProposed(caller, { ...proposal, location: undefined, recipients: [] });
}

/** Returns the proposal unchanged if the user declines. */
export async function askLocationToRemove<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  step: WizardStep,
): Promise<P> {
  const { dialog } = caller;
  const choices = locationsOf(await readWithoutAdded(caller, proposal)).map((to, index) => ({
    icon: 'cloud',
    label: locationText(to),
    index,
  }));
  const { label, index } = await dialog.pick({
    id: 'removedLocation',
    prompt: 'Select the location to remove',
    choices,
    step,
    given: choices.length === 1 ? choices[0] : undefined,
  });
  const isConfirmed = await dialog.confirm({
    id: 'removeLocation',
    prompt: `Stop copying the backups of "${proposal.name}" to ${label}?`,
    mustRead: ['The copies there are kept, but no longer listed, verified or pruned.'],
    more: ['To use them, add the location again.'],
    accept: 'Remove Location',
    proposed: 'no',
  });
  return isConfirmed ? withoutRow(caller, proposal, COPIES, index) : proposal;
}

export function recipientsOf({ policy: { notices = [], heartbeat } = {} }: ClusterConfig) {
  return applicableEntries([...notices, heartbeat !== undefined && { heartbeat }]);
}

/** Returns the proposal unchanged if the user declines. */
export async function askRecipientToRemove<P extends Proposal>(
  caller: SetupCaller,
  proposal: P,
  step: WizardStep,
): Promise<P> {
  const { dialog } = caller;
  const hooks = recipientsOf(await readWithoutAdded(caller, proposal));
  const titles = hooks.map(recipientTitle);
  const choices = hooks.map((hook, index) => {
    const title = recipientTitle(hook);
    const hasTwin = titles.indexOf(title) !== titles.lastIndexOf(title);
    const label = 'mail' in hook ? title : capitalised(title);
    return { icon: 'bell', label, ...(hasTwin && { description: hookName(hook) }), hook, index };
  });
  const { hook, index } = await dialog.pick({
    id: 'removedRecipient',
    prompt: 'Select the recipient to remove',
    choices,
    step,
    given: choices.length === 1 ? choices[0] : undefined,
  });
  const isHeartbeat = 'heartbeat' in hook;
  const without = isHeartbeat
    ? withEdit(proposal, removeHeartbeat)
    : await withoutRow(caller, proposal, NOTICES, index);
  const { policy } = await readProposed(caller, without);
  const isConfirmed = await dialog.confirm({
    id: 'removeRecipient',
    prompt: `Stop sending the alerts of "${proposal.name}" to ${recipientTitle(hook)}?`,
    mustRead: [
      isHeartbeat && 'Pause its check too, or the service reports the missing heartbeat.',
      !tellsSomebody(policy) && 'Nobody is then told if backups stop.',
    ],
    accept: 'Remove Recipient',
    proposed: 'no',
  });
  return isConfirmed ? without : proposal;
}
