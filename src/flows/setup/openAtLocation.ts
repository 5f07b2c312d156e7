import type { EncryptionConfig } from '../../core/config/schema';
import { passphraseSecretName, secretName, type SecretReference } from '../../core/config/secrets';
import { coreErrors, hasCode } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { openpgpErrors } from '../../openpgp/errors';
import type { ClusterAtLocation, OpenedCluster } from '../../runtime/newMachine/findClusters';
import type { SetupCaller, TypedSecrets } from './caller';

/** The answers of flags and variables. */
export interface GivenSecrets {
  privateKeyFile?: string | undefined;
  /** Of the backups, or of the private key. */
  passphrase?: { value: string; reference: SecretReference } | undefined;
}

interface Request extends GivenSecrets {
  at: string;
  cluster: ClusterAtLocation;
  file: string;
  /** The passphrases of other clusters, which are tried before the user is asked. A typed one is added. */
  known: Set<string>;
}

interface Opened {
  content: OpenedCluster;
  /** For new backups. It follows from the user's secret, and never from what the location says. */
  encryption?: EncryptionConfig;
  secrets?: TypedSecrets;
}

/**
 * Opens a cluster at a location, and asks for the passphrase or the private key that is not given.
 *
 * @throws `core.needsKey`, `core.needsPassphrase`, `openpgp.wrongPassphrase`
 */
export async function openAtLocation(caller: SetupCaller, request: Request): Promise<Opened> {
  const { cluster, passphrase } = request;
  if (cluster.encryption === 'openpgp') return openWithKey(caller, request);
  if (passphrase !== undefined) {
    const content = await open(caller, request, { passphrase: passphrase.value });
    return { content, encryption: { passphrase: passphrase.reference } };
  }
  if (cluster.encryption === 'none')
    return { content: { stored: undefined, publicKey: undefined } };
  const { content, answer } = await askUntilOpen(caller, request, (typed) => ({
    passphrase: typed,
  }));
  const encryption = { passphrase: { secret: passphraseSecretName(cluster.name) } };
  return { content, encryption, secrets: { 'encryption.passphrase': answer } };
}

async function openWithKey(caller: SetupCaller, request: Request): Promise<Opened> {
  const { file, passphrase } = request;
  const { name } = request.cluster;
  const privateKeyFile = await caller.dialog.input({
    id: 'privateKey',
    kind: 'file',
    prompt: `Choose the private key of ${name}`,
    inline: `File with the private key of ${name}`,
    given: request.privateKeyFile,
    unanswered: coreErrors.needsKey({
      message: `The backups of "${name}" are encrypted for OpenPGP keys, and no private key was given.`,
      next: 'Add --private-key with the private key file of a recipient.',
    }),
  });
  const privateKeys = [await caller.secrets.keyFile(privateKeyFile)];
  const keys = await caller.machine.call('keyEncryption', { file, cluster: name, privateKeyFile });
  try {
    const decryption = { privateKeys, ...defined({ keyPassphrase: passphrase?.value }) };
    const encryption = { ...keys, ...defined({ privateKeyPassphrase: passphrase?.reference }) };
    return { content: await open(caller, request, decryption), encryption };
  } catch (error) {
    if (passphrase !== undefined || !needsPassphrase(error)) throw error;
  }
  const { content, answer } = await askUntilOpen(caller, request, (typed) => ({
    privateKeys,
    keyPassphrase: typed,
  }));
  const privateKeyPassphrase = { secret: secretName(name, 'privateKeyPassphrase') };
  const secrets = { 'encryption.privateKeyPassphrase': answer };
  return { content, encryption: { ...keys, privateKeyPassphrase }, secrets };
}

const needsPassphrase = (error: unknown) =>
  hasCode(error, /^(core\.needsPassphrase|openpgp\.wrongPassphrase)$/);

async function askUntilOpen(
  caller: SetupCaller,
  request: Request,
  decryptionWith: (passphrase: string) => DecryptionSecrets,
) {
  const { cluster, known } = request;
  for (const answer of known) {
    const content = await tryToOpen(caller, request, decryptionWith(answer));
    // New backups get this passphrase, so without a proof the user has to choose it.
    if (content?.opensNewest) return { content, answer };
  }
  const isOfKey = cluster.encryption === 'openpgp';
  const owner = isOfKey ? 'the private key' : cluster.name;
  const subject = isOfKey ? owner : `"${owner}"`;
  const wrong = `That is not the passphrase of ${owner}.`;
  for (let isRetry = false; ; isRetry = true) {
    const answer = await caller.dialog.input({
      id: 'passphrase',
      kind: 'secret',
      prompt: isRetry ? `${wrong} Enter it again.` : `Enter the passphrase of ${owner}.`,
      inline: `${isRetry ? `This passphrase does not open ${cluster.sample.name}.\n` : ''}Passphrase of ${subject}`,
      unanswered: coreErrors.needsPassphrase({
        message: `The backups of "${cluster.name}" are encrypted, and no passphrase${isOfKey ? ' of the private key' : ''} was given.`,
        next: 'Put the passphrase into an environment variable and name it with --passphrase-env.',
      }),
    });
    try {
      const content = await open(caller, request, decryptionWith(answer));
      known.add(answer);
      return { content, answer };
    } catch (error) {
      if (!needsPassphrase(error)) throw error;
    }
  }
}

function readCluster(
  { dialog, machine }: SetupCaller,
  { at, cluster }: Request,
  decryption: DecryptionSecrets,
): Promise<OpenedCluster> {
  return dialog.busy(`Opening the backups of ${cluster.name}`, (context) =>
    machine.call('openClusterAt', { at, cluster, decryption }, context),
  );
}

/** @returns undefined if the passphrase is wrong */
async function tryToOpen(caller: SetupCaller, request: Request, decryption: DecryptionSecrets) {
  try {
    return await readCluster(caller, request, decryption);
  } catch (error) {
    if (needsPassphrase(error)) return undefined;
    throw error;
  }
}

/** Like `readCluster`, and asks what to do if the passphrase opens only an older backup. */
async function open(
  caller: SetupCaller,
  request: Request,
  decryption: DecryptionSecrets,
): Promise<OpenedCluster> {
  const { dialog } = caller;
  const content = await readCluster(caller, request, decryption);
  if (content.onlyOlder === undefined) return content;
  const { text } = content.onlyOlder;
  if (dialog.canAsk) {
    dialog.note(text, 'warning');
    const usesOlder = await dialog.either({
      id: 'olderBackup',
      prompt: 'This passphrase opens only an older backup',
      inline: 'Continue with the older backup?',
      yes: { icon: 'history', label: 'Use Older Backup' },
      no: {
        icon: 'key',
        label: 'Enter Again',
        detail: 'The newer backups need another passphrase.',
      },
      proposed: 'no',
    });
    if (usesOlder) return content;
  }
  throw openpgpErrors.wrongPassphrase({
    message: text,
    next: 'Use the passphrase of the newer backups. To continue with the older backup, run this in a terminal, without --yes.',
  });
}
