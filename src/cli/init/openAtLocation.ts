import { readKeyFile } from '../../runtime/cluster/resolvedCluster';
import type { ClusterAtLocation, OpenedCluster } from '../../runtime/newMachine/findClusters';
import { keyEncryption } from '../../runtime/newMachine/recoveredCluster';
import { readEnvironmentSecret } from '../../runtime/secrets/environmentSecret';
import type { EncryptionConfig } from '../../core/config/schema';
import { passphraseSecretName, secretVariable } from '../../core/config/secrets';
import { coreErrors, hasCode } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { openpgpErrors } from '../../openpgp/errors';
import type { Cli } from '../cli';
import type { DecryptionOptions } from '../lookup/source';
import { readSecretVariable, rememberPassphrase } from '../secrets';
import { promptLine } from '../terminal/prompt';
import { askYesOrNo } from '../terminal/questions';
import { absolutePath } from '../terminal/terminal';

/** `encryption` is for new backups. It follows from the user's secret, and never from what the location says. */
type Opened = OpenedCluster & { encryption: EncryptionConfig | undefined };

/**
 * Opens a cluster at a location with the passphrase or key of the options, or asks for the passphrase.
 *
 * @param options.typed the passphrases that have opened other clusters; a new one is added
 * @throws `core.needsKey`, `core.needsPassphrase`, `openpgp.wrongPassphrase`
 */
export async function openAtLocation(
  cli: Cli,
  at: string,
  cluster: ClusterAtLocation,
  {
    passphraseEnv: env,
    privateKey,
    typed,
    canAsk,
  }: DecryptionOptions & { typed: string[]; canAsk: boolean },
): Promise<Opened> {
  const { name } = cluster;
  const operations = await cli.operations();
  const open = async (decryption: DecryptionSecrets) => {
    const opened = await operations.openClusterAt({ at, cluster, decryption }, cli.context);
    if (opened.onlyOlder === undefined) return opened;
    const { text } = opened.onlyOlder;
    if (canAsk) {
      cli.out.alert(text);
      if (await askYesOrNo(cli, 'Continue with the older backup?', 'no')) return opened;
    }
    throw openpgpErrors.wrongPassphrase({
      message: text,
      next: 'Use the passphrase of the newer backups. To continue with the older backup, run this in a terminal, without --yes.',
    });
  };
  const given = env === undefined ? undefined : readSecretVariable(cli, env, '--passphrase-env');
  if (cluster.encryption === 'openpgp') {
    if (privateKey === undefined) {
      throw coreErrors.needsKey({
        message: `The backups of "${name}" are encrypted for OpenPGP keys, and no private key was given.`,
        next: 'Add --private-key with the private key file of a recipient.',
      });
    }
    const key = await readKeyFile(absolutePath(cli.terminal, privateKey));
    const opened = await open({ privateKeys: [key], ...defined({ keyPassphrase: given }) });
    const encryption = keyEncryption(await cli.configurationFile(), name, key.path);
    const ofKey = env !== undefined && { privateKeyPassphrase: { env } };
    return { ...opened, encryption: { ...encryption, ...ofKey } };
  }
  if (env !== undefined && given !== undefined)
    return { ...(await open({ passphrase: given })), encryption: { passphrase: { env } } };
  const secret = passphraseSecretName(name);
  const encryption = { passphrase: { secret } };
  const passphrase = await readEnvironmentSecret(cli.terminal.env, secretVariable(secret));
  if (passphrase !== undefined) {
    cli.out.maskSecret(passphrase);
    return { ...(await open({ passphrase })), encryption };
  }
  if (cluster.encryption === 'none')
    return { stored: undefined, publicKey: undefined, encryption: undefined };
  for (let tried = 0; ; tried++) {
    const earlier = typed[tried];
    try {
      const next = earlier ?? (await askPassphrase(cli, name));
      const opened = await open({ passphrase: next });
      if (earlier === undefined) typed.push(next);
      rememberPassphrase(cli, secret, next);
      return { ...opened, encryption };
    } catch (error) {
      if (!hasCode(error, 'openpgp.wrongPassphrase')) throw error;
      if (earlier === undefined)
        cli.out.alert(`This passphrase does not open ${cluster.sample.name}.`);
    }
  }
}

async function askPassphrase(cli: Cli, name: string): Promise<string> {
  cli.out.clearProgress();
  const options = { hidden: true, signal: cli.context.signal };
  const typed =
    cli.interactive && (await promptLine(cli.terminal, `Passphrase of "${name}": `, options));
  if (!typed) {
    throw coreErrors.needsPassphrase({
      message: `The backups of "${name}" are encrypted, and no passphrase was given.`,
      next: 'Put the passphrase into an environment variable and name it with --passphrase-env.',
    });
  }
  cli.out.maskSecret(typed);
  return typed;
}
