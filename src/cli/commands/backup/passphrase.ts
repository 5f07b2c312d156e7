import type { Command } from 'commander';
import type {
  ReencryptResult,
  PassphraseTestResult,
} from '../../../app/operations/passphraseOperations';
import type { ResolvedCluster } from '../../../app/config/resolvedCluster';
import { configErrors } from '../../../core/config/configErrors';
import {
  passphraseSecretName,
  previousValuesVariable,
  secretVariable,
} from '../../../core/config/secrets';
import type { ClusterConfig } from '../../../core/config/parse';
import { coreErrors, fromErrorInfo } from '../../../core/errors';
import type { Cli, WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { requireCluster } from '../../configuration';
import { confirmByTyping, assertCanConfirm, promptLine } from '../../terminal/prompt';
import { resolveClusterSecrets } from '../../secrets';
import { isUnencrypted, unencryptedCopiesText } from '../../../sheets/encryption';
import type { Table } from '../../../core/sheet';
import { ageText, counted } from '../../../text/figures';
import { editConfig } from '../../../core/config/edit';
import { encodeText } from '../../../core/config/textFile';
import { readConfigText } from '../../../app/config/configFiles';
import { writeFileAtomic } from '../../../backupFolder/fs/retryingFs';

interface Options {
  encryptAgain?: boolean;
  encryptExisting?: boolean;
  turnOn?: boolean;
  yes?: boolean;
}

export function passphraseCommand(program: Command, withCli: WithCli): void {
  program
    .command('passphrase')
    .description('show which backups the current passphrase opens, and re-encrypt old ones')
    .argument('<cluster>', 'name of a cluster')
    .option(
      '--turn-on',
      'encrypt new backups with a passphrase: writes this into the configuration',
    )
    .option('--encrypt-existing', 'encrypt the unencrypted backups in the backup folder')
    .option(
      '--encrypt-again',
      're-encrypt backups that need a previous passphrase with the current one',
    )
    .option('--yes', 'with --encrypt-existing or --encrypt-again: do not ask for confirmation')
    .action(
      withCli<Options>(async (cli, [name = ''], { encryptAgain, encryptExisting, turnOn, yes }) => {
        if (encryptAgain && encryptExisting) {
          throw cliErrors.usage({
            message: 'Use either --encrypt-existing or --encrypt-again, not both.',
            next: 'Run the command once for each.',
          });
        }
        if (encryptAgain) assertCanConfirm(cli, yes, 'Re-encrypting backups');
        if (encryptExisting) assertCanConfirm(cli, yes, 'Encrypting backups');
        const config = requireCluster(await cli.configuration(), name);
        if (turnOn || encryptExisting) {
          const encryption = turnOn ? await turnOnEncryption(cli, config) : config.encryption;
          const { done, left } = encryptExisting
            ? await encryptExistingBackups(cli, { ...config, encryption }, yes)
            : { done: [], left: [] };
          cli.out.document({ cluster: name, backups: [], encryptedAgain: done });
          if (left[0] !== undefined) throw fromErrorInfo(left[0].error);
          return;
        }
        const variable = passphraseVariable(config);
        const cluster = await resolveClusterSecrets(cli, {
          ...config,
          connection: connectionWithoutSecrets(config),
        });
        let tried = await tryPassphrasesOnBackups(cli, cluster);
        if (encryptAgain) tried = await askPreviousPassphrases(cli, cluster, tried);
        const needPrevious = tried.filter(({ opens }) => opens === 'former');
        if (tried.length > 0)
          cli.out.sheet({ tables: [passphraseTable(tried, cli.services.clock.now())] });
        else cli.out.note(`No backup of "${name}" is encrypted with a passphrase.`);
        let reencrypted: ReencryptResult = { done: [], left: [] };
        if (encryptAgain && needPrevious.length > 0) {
          const question = `Re-encrypt ${counted(needPrevious.length, 'backup')}? Each gets a new ID. Type yes to confirm: `;
          await confirmByTyping(cli, yes, question, 'yes');
          reencrypted = await (await cli.operations()).encryptAgain({ cluster }, cli.context);
          cli.out.text(`Re-encrypted: ${counted(reencrypted.done.length, 'backup')}.\n`);
        }
        cli.out.document({ cluster: name, backups: tried, encryptedAgain: reencrypted.done });
        const [failure] = reencrypted.left.filter(({ file }) =>
          needPrevious.some((backup) => backup.file === file),
        );
        if (failure !== undefined) throw fromErrorInfo(failure.error);
        const unopened = tried.filter(({ opens }) => opens === 'neither');
        if (unopened.length === 0) return;
        throw configErrors.otherPassphrase({
          message: `${counted(unopened.length, 'backup')} of "${name}" can't be opened with the current or a previous passphrase.`,
          next: `Put the previous passphrases into ${previousValuesVariable(variable)}, one per line. Or put them into a file, and its path into ${previousValuesVariable(variable)}_FILE.`,
        });
      }),
    );
}

/** Encrypts the unencrypted backups with the configured passphrase or public keys, after a confirmation. */
async function encryptExistingBackups(
  cli: Cli,
  config: ClusterConfig,
  yes: boolean | undefined,
): Promise<ReencryptResult> {
  const { name, backupFolder } = config;
  if (config.encryption === 'none') {
    throw coreErrors.unsupported({
      message: `Encryption is off for "${name}".`,
      next: 'Add --turn-on, or set "encryption" for this cluster in the configuration.',
    });
  }
  const folder = await cli.services.openFolderOrCopies(backupFolder, cli.context.log);
  const backups = (await folder.list(name)).filter(isUnencrypted);
  if (backups.length === 0) {
    cli.out.note(`The backup folder has no unencrypted backups of "${name}".`);
    return { done: [], left: [] };
  }
  const connection = connectionWithoutSecrets(config);
  const cluster = await resolveClusterSecrets(cli, { ...config, connection });
  const copies = unencryptedCopiesText(backups);
  if (copies !== undefined) cli.out.warn(copies);
  const question = `Encrypt ${counted(backups.length, 'backup')}? Each gets a new ID, and its unencrypted file is deleted. Type yes to confirm: `;
  await confirmByTyping(cli, yes, question, 'yes');
  const { passphrase = '' } = cluster.decryption;
  const knownPassphrase = [...cli.typedSecrets.values()].includes(passphrase);
  const operations = await cli.operations();
  const result = await operations.encryptExisting({ cluster, knownPassphrase }, cli.context);
  cli.out.text(`Encrypted: ${counted(result.done.length, 'backup')}.\n`);
  for (const { file, error } of result.left) {
    cli.out.warn(`${file} is still unencrypted: ${error.message}`);
  }
  return result;
}

function passphraseVariable({ name, encryption }: ClusterConfig): string {
  if (typeof encryption === 'object' && 'passphrase' in encryption) {
    const { passphrase } = encryption;
    return 'env' in passphrase ? passphrase.env : secretVariable(passphrase.secret);
  }
  throw coreErrors.unsupported({
    message: `Backups of "${name}" are not encrypted with a passphrase.`,
    next: 'First set "encryption" for this cluster in the configuration.',
  });
}

/** This command does not connect to the cluster, so it needs no connection secrets. */
function connectionWithoutSecrets({ connection }: ClusterConfig): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(connection).filter(([, value]) => typeof value !== 'object'),
  );
}

async function tryPassphrasesOnBackups(
  cli: Cli,
  { backupFolder, connected, decryption }: ResolvedCluster,
) {
  const operations = await cli.operations();
  return operations.tryPassphrases(
    { backupFolder, cluster: connected.name, decryption },
    cli.context,
  );
}

/** In a terminal, prompts for previous passphrases until all backups can be opened. */
async function askPreviousPassphrases(
  cli: Cli,
  cluster: ResolvedCluster,
  first: PassphraseTestResult[],
) {
  let tried = first;
  for (;;) {
    const unopened = tried.filter(({ opens }) => opens === 'neither').length;
    if (unopened === 0 || !cli.interactive) return tried;
    cli.out.clearProgress();
    const question = `Previous passphrase for ${counted(unopened, 'backup')} (press Enter to skip): `;
    const previous = await promptLine(cli.terminal, question, {
      hidden: true,
      signal: cli.context.signal,
    });
    if (!previous) return tried;
    cli.out.maskSecret(previous);
    const { decryption } = cluster;
    decryption.previousPassphrases = [...(decryption.previousPassphrases ?? []), previous];
    tried = await tryPassphrasesOnBackups(cli, cluster);
  }
}

const OPENS_WITH_LABELS = {
  present: 'current passphrase',
  former: 'previous passphrase',
  neither: 'NEITHER',
} as const;

function passphraseTable(tried: readonly PassphraseTestResult[], now: Date): Table {
  const columns = ['Backup', 'Made', 'Opens with'].map((title) => ({ title }));
  const rows = tried.map(({ file, created, opens }) => ({
    cells: [file, ageText(created, now), OPENS_WITH_LABELS[opens]],
  }));
  return { id: 'passphrases', title: '', noun: ['backup', 'backups'], columns, rows };
}

/**
 * Turns on passphrase encryption for a cluster in the configuration. Existing backups are not changed. Prints where the
 * passphrase is read from, because the file never contains it.
 *
 * @throws `config.unreadable`, `config.notWritten`
 */
async function turnOnEncryption(
  cli: Cli,
  { name, file, encryption }: ClusterConfig,
): Promise<ClusterConfig['encryption']> {
  if (encryption !== 'none') {
    cli.out.note(`Backups of "${name}" are encrypted already.`);
    return encryption;
  }
  const decoded = await readConfigText(file);
  if (decoded === undefined) throw configErrors.unreadable({ message: `${file} can't be read.` });
  const { text, encoding } = decoded;
  const secret = passphraseSecretName(name);
  const reference = { passphrase: { secret } };
  const editedText = editConfig(text, ['clusters', name, 'encryption'], reference);
  try {
    await writeFileAtomic(file, encodeText({ text: editedText, encoding }));
  } catch (cause) {
    throw configErrors.notWritten({ message: `${file} could not be written.`, cause });
  }
  const variable = secretVariable(secret);
  cli.out.note(
    `New backups of "${name}" are encrypted with the passphrase in ${variable}, or in the file that ${variable}_FILE ` +
      'names. On a terminal, you are asked for it. Keep a copy in a safe place: without it, nobody can open the backups.',
  );
  return reference;
}
