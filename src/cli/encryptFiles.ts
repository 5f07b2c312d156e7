import { resolve } from 'node:path';
import { readKeyFile, type ResolvedCluster } from '../runtime/cluster/resolvedCluster';
import type { ClusterConfig } from '../core/config/parse';
import { fromErrorInfo } from '../core/errors';
import type { Replacements } from '../core/operations/encrypt/encryptionTypes';
import type { DecryptionSecrets } from '../core/ports';
import {
  leftFileText,
  notFinishedText,
  REPLACEMENT_TEXT,
  replacementsTable,
  replacementsText,
  withSecretAdvice,
} from '../sheets/encryption';
import * as journey from '../flows/encryption/encryptFiles';
import type { Cli } from './cli';
import { terminalCaller } from './init/terminalCaller';
import { importWaitingFiles } from './lookup/clusterBackups';
import { readSecretVariable } from './secrets';
import { confirmByTyping } from './terminal/prompt';

export interface EncryptOptions {
  passphraseEnv?: string;
  privateKey?: string;
  yes?: boolean;
}

/** Adds the secrets of the previous encryption that the options name. */
export async function withPreviousSecrets(
  cli: Cli,
  cluster: ResolvedCluster,
  { passphraseEnv, privateKey }: EncryptOptions,
): Promise<ResolvedCluster> {
  const decryption: DecryptionSecrets = { ...cluster.decryption };
  if (privateKey !== undefined) {
    const key = await readKeyFile(resolve(cli.terminal.cwd, privateKey));
    decryption.privateKeys = [key, ...(decryption.privateKeys ?? [])];
  }
  if (passphraseEnv !== undefined) {
    const passphrase = readSecretVariable(cli, passphraseEnv, '--passphrase-env');
    if (privateKey === undefined)
      decryption.previousPassphrases = [...(decryption.previousPassphrases ?? []), passphrase];
    else decryption.keyPassphrase = passphrase;
  }
  return { ...cluster, decryption };
}

/** Shows which files lack the configured encryption, and replaces them after a confirmation. */
export async function encryptFiles(
  cli: Cli,
  config: ClusterConfig,
  cluster: ResolvedCluster,
  { yes }: EncryptOptions,
): Promise<Replacements> {
  await importWaitingFiles(cli, cluster.backupFolder);
  const operations = await cli.operations();
  const caller: journey.EncryptingCaller = {
    ...terminalCaller(cli, config.file),
    takesDefaults: yes,
    plan: (params) => operations.planEncryption(params, cli.context),
    apply: (params) => operations.applyEncryption(params, cli.context),
    confirm: (proposal) => confirm(cli, proposal, yes),
  };
  const knownPassphrase = [...cli.typedSecrets.values()].includes(
    cluster.decryption.passphrase ?? '',
  );
  const outcome = await journey.encryptFiles(caller, config, cluster, { knownPassphrase });
  if (outcome.verb !== undefined)
    cli.out.text(`${outcome.verb}ed: ${replacementsText(outcome)}.\n`);
  else if (outcome.left.length === 0)
    cli.out.text(
      `All backups of "${config.name}" in the backup folder, and their copies, have the configured encryption.\n`,
    );
  return outcome;
}

async function confirm(
  cli: Cli,
  { plan, verb, neededSecret, warnings }: journey.Proposal,
  yes: boolean | undefined,
): Promise<void> {
  cli.out.sheet({ tables: [replacementsTable(plan)] });
  for (const warning of warnings) cli.out.warn(warning);
  if (yes) return;
  for (const one of plan.left) cli.out.warn(leftFileText(one));
  cli.out.note(neededSecret);
  const question = `${verb} ${replacementsText(plan)}? ${REPLACEMENT_TEXT} Type yes to confirm: `;
  await confirmByTyping(cli, false, question, 'yes');
}

/**
 * Prints the JSON document, and names each file that keeps its encryption.
 *
 * @param advice.needsPassphrase how to give a previous passphrase
 * @throws with the code of the first such file
 */
export function reportEncryption(
  cli: Cli,
  document: { cluster: string },
  result: Replacements,
  advice: { needsPassphrase: string },
): void {
  const left = withSecretAdvice(result.left, {
    ...advice,
    needsKey:
      'Add --private-key with the private key file of one of its recipients, and --passphrase-env for the passphrase of that key.',
  });
  const encryptedAgain = result.files.map(({ file }) => file);
  cli.out.document({ ...document, encryptedAgain, replacedCopies: result.copies, left });
  for (const one of left) cli.out.alert(leftFileText(one));
  const [first] = left;
  if (first === undefined) return;
  throw fromErrorInfo({
    ...first.error,
    message: notFinishedText(document.cluster, left),
    next: 'Follow the steps above, then run this command again.',
  });
}
