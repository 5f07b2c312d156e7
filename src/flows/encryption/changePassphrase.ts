import { advise, commandPart, perCaller } from '../../core/advice';
import { configErrors } from '../../core/config/configErrors';
import type { ClusterConfig } from '../../core/config/parse';
import { newPassphraseProblem } from '../../core/config/secrets';
import type { Capabilities, PassphraseRule } from '../../core/ports';
import { listText } from '../../text/figures';
import type { Dialog } from '../dialog';
import { askNewPassphrase, encryptedText, keepPassphraseText } from './askNewPassphrase';

/** A cluster that gets the new passphrase, because it refers to the same secret. */
export interface SharingCluster {
  config: ClusterConfig;
  rule: PassphraseRule | undefined;
  capabilities: Capabilities;
  /** It is named with its file, and its backups are not tested. */
  isInOtherFile?: boolean;
}

export interface PassphraseCaller {
  dialog: Dialog;
  /** The new passphrase of a script. */
  given?: string | undefined;
  /** The current passphrase and the previous ones. */
  known: readonly string[];
  /** Whether the cluster has a newest backup that none of these passphrases opens. */
  isLocked(config: ClusterConfig, passphrases: string[]): Promise<boolean>;
  /** Keeps the known passphrases too. @param entered previous passphrases that were not known */
  store(passphrase: string, entered: readonly string[]): Promise<void>;
}

/**
 * Sets the passphrase for new backups, and keeps the previous ones for the existing backups.
 *
 * @throws `config.weakPassphrase`, `config.otherPassphrase`
 */
export async function changePassphrase(
  caller: PassphraseCaller,
  sharing: readonly SharingCluster[],
): Promise<void> {
  const { dialog, given, known } = caller;
  const names = listText(
    sharing.map(({ config: { name, file }, isInOtherFile }) =>
      isInOtherFile ? `"${name}" in ${file}` : `"${name}"`,
    ),
  );
  const rule = sharing.find((cluster) => cluster.rule)?.rule;
  const types = sharing.map(({ capabilities }) => capabilities);
  const passphrase = given ?? (await askNewPassphrase(dialog, names, rule, ...types));
  const problem = newPassphraseProblem(passphrase, rule);
  if (problem !== undefined)
    throw configErrors.weakPassphrase({ message: `The new passphrase can't be used. ${problem}` });
  const entered: string[] = [];
  for (const { config, isInOtherFile } of sharing) {
    if (!isInOtherFile && (await caller.isLocked(config, [passphrase, ...known, ...entered])))
      entered.push(await askPassphraseOfNewest(caller, config));
  }
  await caller.store(passphrase, entered);
  dialog.note(
    `New ${encryptedText(...types)} of ${names} use the new passphrase. ${keepPassphraseText(...types)}`,
  );
}

/** The next scheduled backup is refused unless a known passphrase opens the newest one. */
async function askPassphraseOfNewest(
  caller: PassphraseCaller,
  config: ClusterConfig,
): Promise<string> {
  const { dialog } = caller;
  const finding = `No known passphrase opens the newest backup of "${config.name}".`;
  const question = {
    id: 'previousPassphrase',
    kind: 'secret',
    prompt: `${finding} Enter its passphrase.`,
    inline: `${finding} Enter its passphrase`,
  } as const;
  while (dialog.canAsk) {
    const typed = await dialog.input(question);
    if (typed === '') break;
    if (!(await caller.isLocked(config, [typed]))) return typed;
  }
  const give = perCaller(
    'Name a variable with the previous passphrase with --passphrase-env.',
    'Try again, and enter the previous passphrase.',
  );
  const startOver = commandPart('backUp', config.name, '--new-passphrase');
  throw configErrors.otherPassphrase({
    message: `${finding} The passphrase was not changed.`,
    next: advise`${give} If it is lost, first run ${startOver}.`,
  });
}
