import type { ClusterConfig } from '../../core/config/parse';
import { storeRecipientSecrets } from './askAlerts';
import { type SetupCaller, storeSecrets } from './caller';
import { withExistingKept } from './existingBackups';
import { type Proposal, readProposed, typedSecretsOf, withProposal } from './proposal';

/** The secrets come first, because the editor and running schedules use a cluster as soon as its file changes. */
export async function saveProposal(
  caller: SetupCaller,
  accepted: Proposal,
): Promise<ClusterConfig> {
  // A script has seen no summary, and a location may have been tested only after it.
  const proposal = await withExistingKept(caller, accepted);
  const { file, system, recipients = [] } = proposal;
  const config = await readProposed(caller, proposal);
  await storeSecrets(caller, config, system, typedSecretsOf(proposal));
  for (const recipient of recipients) await storeRecipientSecrets(caller, config, recipient);
  const before = await caller.readConfig(file);
  if (withProposal(before, proposal) !== before)
    await caller.changeConfig(file, (text) => withProposal(text, proposal));
  return config;
}
