import type { ClusterConfig } from '../../core/config/parse';
import { isCancellation } from '../../core/errors';
import { applicableEntries } from '../../core/model/sheet';
import type {
  EncryptionPlan,
  LeftFile,
  Replacements,
} from '../../core/operations/encrypt/encryptionTypes';
import type { DecryptionSecrets } from '../../core/ports';
import type { EncryptionParams } from '../../runtime/calls/encryptionOperations';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import { isReencryption } from '../../sheets/encryption';
import { counted } from '../../text/figures';
import { offerNewRepository, type RepositoryCaller } from './newRepository';

type Verb = 'Encrypt' | 'Re-encrypt';

/** What the user confirms. */
export interface Proposal {
  plan: EncryptionPlan;
  verb: Verb;
  /** Says which secret opens the new files. */
  neededSecret: string;
  warnings: string[];
}

export interface EncryptingCaller extends RepositoryCaller {
  plan(params: EncryptionParams): Promise<EncryptionPlan>;
  apply(params: EncryptionParams & { plan: EncryptionPlan }): Promise<Replacements>;
  /** Throws a cancellation if the user declines. */
  confirm(proposal: Proposal): Promise<void>;
  /** Not set if only a flag names a private key. Returns undefined if the user selects none. */
  askPrivateKey?: (file: string) => Promise<DecryptionSecrets | undefined>;
}

/** The files that were replaced, and those that are left. */
export interface Outcome extends Replacements {
  /** Not set if there was nothing to replace. */
  verb?: Verb;
}

/**
 * Replaces the backups and copies of a cluster that lack its configured encryption, after a confirmation.
 *
 * @param options.knownPassphrase the user has just entered the passphrase
 */
export async function encryptFiles(
  caller: EncryptingCaller,
  { name, policy }: ClusterConfig,
  cluster: ResolvedCluster,
  { knownPassphrase }: { knownPassphrase: boolean },
): Promise<Outcome> {
  const params = { cluster, targets: policy?.copies ?? [], knownPassphrase };
  let plan = await caller.plan(params);
  for (;;) {
    const decryption = await askPreviousSecret(caller, params.cluster.decryption, plan.left);
    if (decryption === undefined) break;
    params.cluster = { ...cluster, decryption };
    plan = await caller.plan(params);
  }
  // Re-encrypting deletes the files that show whether a new repository is needed.
  await offerNewRepository(caller, params.cluster);
  if (plan.files.length + plan.copies.length === 0)
    return plan.isIndexOutdated || plan.hasRepositories ? caller.apply({ ...params, plan }) : plan;

  const verb = isReencryption(plan) ? 'Re-encrypt' : 'Encrypt';
  const secret =
    cluster.encryption.kind === 'openpgp' ? 'one of the private keys' : "the cluster's passphrase";
  const neededSecret = `The backups then need ${secret}.`;
  const warnings = plan.warnings.map(({ message, next }) => `${message} ${next}`);
  await caller.confirm({ plan, verb, neededSecret, warnings });
  try {
    return { ...(await caller.apply({ ...params, plan })), verb };
  } catch (error) {
    const text = `Cancelled: some files of ${name} may still be unencrypted, or have the old encryption. To finish, encrypt the backups again.`;
    if (isCancellation(error)) caller.dialog.note(text, 'warning');
    throw error;
  }
}

/** Returns the known secrets with one more, or undefined. It is not stored, because no file needs it afterwards. */
async function askPreviousSecret(
  { dialog, askPrivateKey }: EncryptingCaller,
  known: DecryptionSecrets,
  left: readonly LeftFile[],
): Promise<DecryptionSecrets | undefined> {
  if (!dialog.canAsk) return undefined;
  const needPassphrase = left.filter(({ reason }) => reason === 'needsPassphrase');
  if (needPassphrase.length > 0) {
    const files = counted(needPassphrase.length, 'file');
    const typed = await dialog.input({
      id: 'previousPassphrase',
      kind: 'secret',
      prompt: `No known passphrase opens ${files}. Enter the previous passphrase, or nothing to skip.`,
      inline: `Previous passphrase for ${files} (press Enter to skip)`,
    });
    if (typed !== '')
      return { ...known, previousPassphrases: [...(known.previousPassphrases ?? []), typed] };
  }
  const needKey = applicableEntries(left.map(({ reason, file }) => reason === 'needsKey' && file));
  const [file] = needKey;
  if (file === undefined || askPrivateKey === undefined) return undefined;
  const isWanted = await dialog.confirm({
    id: 'previousKey',
    prompt: `No known key opens ${counted(needKey.length, 'file')}.`,
    mustRead: ['Without a private key, such a file keeps its old encryption.'],
    accept: 'Select Private Key…',
    decline: 'Skip',
  });
  const entered = isWanted ? await askPrivateKey(file) : undefined;
  if (entered === undefined) return undefined;
  const privateKeys = [...(entered.privateKeys ?? []), ...(known.privateKeys ?? [])];
  return { ...known, ...entered, privateKeys };
}
