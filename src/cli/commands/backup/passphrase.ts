import type { Command } from 'commander';
import type {
  ReencryptResult,
  PassphraseTestResult,
} from '../../../app/operations/passphraseOperations';
import type { ResolvedCluster } from '../../../app/config/resolvedCluster';
import { configErrors } from '../../../core/config/configErrors';
import { previousValuesVariable, secretVariable } from '../../../core/config/secrets';
import type { ClusterConfig } from '../../../core/config/parse';
import { coreErrors, fromErrorInfo } from '../../../core/errors';
import type { Cli, WithCli } from '../../cli';
import { requireCluster } from '../../configuration';
import { confirmByTyping, assertCanConfirm, promptLine } from '../../terminal/prompt';
import { resolveClusterSecrets } from '../../secrets';
import { formatTable } from '../../../text/terminal';
import { ageText, counted } from '../../../text/figures';
import { editConfig } from '../../../core/config/edit';
import { encodeText } from '../../../core/config/textFile';
import { readConfigText } from '../../../app/config/configFiles';
import { writeFileAtomic } from '../../../vault/fs/retryingFs';

interface Options {
  encryptAgain?: boolean;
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
    .option(
      '--encrypt-again',
      're-encrypt backups that need a previous passphrase with the current one',
    )
    .option('--yes', 'with --encrypt-again: do not ask for confirmation')
    .action(
      withCli<Options>(async (cli, [name = ''], { encryptAgain, turnOn, yes }) => {
        if (encryptAgain) assertCanConfirm(cli, yes, 'Re-encrypting backups');
        const config = requireCluster(await cli.configuration(), name);
        if (turnOn) {
          await turnOnEncryption(cli, config);
          cli.out.document({ cluster: name, backups: [], encryptedAgain: [] });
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
        if (tried.length > 0) cli.out.text(passphraseTable(tried, cli.services.clock.now()));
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
  { vault, connected, decryption }: ResolvedCluster,
) {
  const operations = await cli.operations();
  return operations.tryPassphrases({ vault, cluster: connected.name, decryption }, cli.context);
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

function passphraseTable(tried: readonly PassphraseTestResult[], now: Date): string {
  return formatTable(
    [{ title: 'BACKUP' }, { title: 'MADE' }, { title: 'OPENS WITH' }],
    tried.map(({ file, created, opens }) => [
      file,
      ageText(created, now),
      OPENS_WITH_LABELS[opens],
    ]),
  );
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
): Promise<void> {
  if (encryption !== 'none') {
    cli.out.note(`Backups of "${name}" are encrypted already.`);
    return;
  }
  const decoded = await readConfigText(file);
  if (decoded === undefined) throw configErrors.unreadable({ message: `${file} can't be read.` });
  const { text, encoding } = decoded;
  // The same name as in the editor, which limits the names of secrets to 64 characters.
  const secret = `${name}.passphrase`.slice(-64);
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
}
