import type { EncryptionConfig } from '../../core/config/schema';
import { passphraseSecretName } from '../../core/config/secrets';
import { hasCode } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import type { ClusterAtLocation, OpenedCluster } from '../../runtime/newMachine/findClusters';
import type { Machine } from '../machines/machine';
import type { Services } from '../services';
import { askFilePath, setupUiFor } from '../ui/machineUi';
import { withProgress } from '../ui/progress';

export const RECOVER_TITLE = 'Recover from a Location';

/** By the field that refers to them. */
export type TypedSecrets = Readonly<Record<string, string>>;

interface Opened {
  content: OpenedCluster;
  /** For new backups. It follows from the user's secret, and never from what the location says. */
  encryption: EncryptionConfig | undefined;
  secrets: TypedSecrets;
}

const USE_OLDER = 'Use Older Backup';
const NEEDS_PASSPHRASE = /^(core\.needsPassphrase|openpgp\.wrongPassphrase)$/;

/** Asks for the passphrase or the private key until it opens a cluster at a location. Undefined if the user cancels. */
export async function openAtLocation(
  services: Services,
  machine: Machine,
  at: string,
  cluster: ClusterAtLocation,
  file: string,
): Promise<Opened | undefined> {
  const { name } = cluster;
  const ui = setupUiFor(services.ui, machine);
  const open = (decryption: DecryptionSecrets) =>
    withProgress(`Opening the backups of ${name}`, ({ signal }) =>
      machine.call('openClusterAt', { at, cluster, decryption }, { signal }),
    ).catch((error: unknown) => {
      if (!hasCode(error, NEEDS_PASSPHRASE)) throw error;
    });
  const askUntilOpen = async (what: string, secretsOf: (typed: string) => DecryptionSecrets) => {
    for (let prompt = `Enter the ${what}.`; ; prompt = `That is not the ${what}. Enter it again.`) {
      const typed = await ui.input({ title: RECOVER_TITLE, prompt, password: true });
      if (typed === undefined) return undefined;
      const content = await open(secretsOf(typed));
      if (content === undefined) continue;
      if (content.onlyOlder === undefined) return { content, typed };
      const answer = await ui.decide({
        message: 'This passphrase opens only an older backup.',
        detail: 'The newer backups need another passphrase.',
        more: content.onlyOlder.text,
        buttons: ['Enter Again', USE_OLDER],
      });
      if (answer === undefined) return undefined;
      if (answer === USE_OLDER) return { content, typed };
    }
  };
  if (cluster.encryption === 'none') {
    const content = { stored: undefined, publicKey: undefined };
    return { content, encryption: undefined, secrets: {} };
  }
  if (cluster.encryption === 'passphrase') {
    const result = await askUntilOpen(`passphrase of ${name}`, (passphrase) => ({ passphrase }));
    if (result === undefined) return undefined;
    const encryption = { passphrase: { secret: passphraseSecretName(name) } };
    return { ...result, encryption, secrets: { 'encryption.passphrase': result.typed } };
  }
  const privateKeyFile = await askFilePath(ui, machine, `Choose the private key of ${name}`);
  if (privateKeyFile === undefined) return undefined;
  const key = await machine.secrets.keyFile(privateKeyFile);
  const encryption = await machine.call('keyEncryption', { file, cluster: name, privateKeyFile });
  const content = await open({ privateKeys: [key] });
  if (content) return { content, encryption, secrets: {} };
  const result = await askUntilOpen('passphrase of the private key', (keyPassphrase) => ({
    privateKeys: [key],
    keyPassphrase,
  }));
  if (result === undefined) return undefined;
  const privateKeyPassphrase = { secret: `${name}.privateKeyPassphrase`.slice(-64) };
  return {
    content: result.content,
    encryption: { ...encryption, privateKeyPassphrase },
    secrets: { 'encryption.privateKeyPassphrase': result.typed },
  };
}
