import type { ClusterConfig } from '../../core/config/parse';
import { configErrors } from '../../core/config/configErrors';
import { secretName } from '../../core/config/secrets';
import { storeRecipientSecrets } from './askAlerts';
import { type SetupCaller, storeSecrets } from './caller';
import { withExistingKept } from './existingBackups';
import {
  ownEncryption,
  type Proposal,
  readProposed,
  typedSecretsOf,
  withProposal,
} from './proposal';

/** A renamed cluster keeps the names of its secrets, which a new cluster with its previous name would overwrite. */
export async function assertOwnSecrets(caller: SetupCaller, { name, file, entry }: Proposal) {
  if (entry === undefined) return;
  const text = await caller.readConfig(file);
  const fields = Object.keys(entry.connection.secrets);
  if (ownEncryption(text, entry)?.kind === 'passphrase') fields.push('passphrase');
  if (!fields.some((field) => text.includes(`"${secretName(name, field)}"`))) return;
  throw configErrors.nameTaken({
    message: `Another cluster still uses the secrets that were stored for "${name}".`,
    next: 'Choose another name.',
  });
}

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
