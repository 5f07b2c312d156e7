import type { Command } from 'commander';
import type { EncryptedAgain, TriedBackup } from '../../app/passphraseOperations';
import type { ResolvedCluster } from '../../app/resolvedCluster';
import { configErrors } from '../../core/config/configErrors';
import { formerVariable, secretVariable } from '../../core/config/secrets';
import type { ClusterConfig } from '../../core/config/parse';
import { coreErrors, fromErrorInfo } from '../../core/errors';
import type { Cli, WithCli } from '../cli';
import { clusterNamed } from '../configuration';
import { confirmByTyping, needConfirmation, ask } from '../prompt';
import { resolved } from '../secrets';
import { table } from '../../text/terminal';
import { ageText, counted } from '../../text/figures';
import { editConfig } from '../../core/config/edit';
import { encodeText } from '../../core/config/textFile';
import { readConfigText } from '../../app/configFiles';
import { writeFileAtomic } from '../../vault/patient';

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
        if (encryptAgain) needConfirmation(cli, yes, 'Re-encrypting backups');
        const config = clusterNamed(await cli.configuration(), name);
        if (turnOn) {
          await turnOnEncryption(cli, config);
          cli.out.document({ cluster: name, backups: [], encryptedAgain: [] });
          return;
        }
        const variable = variableOf(config);
        const cluster = await resolved(cli, { ...config, connection: withoutSecrets(config) });
        let tried = await tryAll(cli, cluster);
        if (encryptAgain) tried = await askFormer(cli, cluster, tried);
        const old = tried.filter(({ opens }) => opens === 'former');
        if (tried.length > 0) cli.out.text(triedTable(tried, cli.services.clock.now()));
        else cli.out.note(`No backup of "${name}" is encrypted with a passphrase.`);
        let again: EncryptedAgain = { done: [], left: [] };
        if (encryptAgain && old.length > 0) {
          const question = `Re-encrypt ${counted(old.length, 'backup')}? Each gets a new ID. Type yes to confirm: `;
          await confirmByTyping(cli, yes, question, 'yes');
          again = await (await cli.operations()).encryptAgain({ cluster }, cli.context);
          cli.out.text(`Re-encrypted: ${counted(again.done.length, 'backup')}.\n`);
        }
        cli.out.document({ cluster: name, backups: tried, encryptedAgain: again.done });
        const [left] = again.left.filter(({ file }) => old.some((backup) => backup.file === file));
        if (left !== undefined) throw fromErrorInfo(left.error);
        const closed = tried.filter(({ opens }) => opens === 'neither');
        if (closed.length === 0) return;
        throw configErrors.otherPassphrase({
          message: `${counted(closed.length, 'backup')} of "${name}" can't be opened with the current or a previous passphrase.`,
          next: `Put the previous passphrases into ${formerVariable(variable)}, one per line. Or put them into a file, and its path into ${formerVariable(variable)}_FILE.`,
        });
      }),
    );
}

function variableOf({ name, encryption }: ClusterConfig): string {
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
function withoutSecrets({ connection }: ClusterConfig): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(connection).filter(([, value]) => typeof value !== 'object'),
  );
}

async function tryAll(cli: Cli, { vault, connected, decryption }: ResolvedCluster) {
  const operations = await cli.operations();
  return operations.tryPassphrases({ vault, cluster: connected.name, decryption }, cli.context);
}

/** In a terminal, prompts for previous passphrases until all backups can be opened. */
async function askFormer(cli: Cli, cluster: ResolvedCluster, first: TriedBackup[]) {
  let tried = first;
  for (;;) {
    const closed = tried.filter(({ opens }) => opens === 'neither').length;
    if (closed === 0 || !cli.interactive) return tried;
    cli.out.clear();
    const question = `Previous passphrase for ${counted(closed, 'backup')} (press Enter to skip): `;
    const former = await ask(cli.terminal, question, { hidden: true, signal: cli.context.signal });
    if (!former) return tried;
    cli.out.hide(former);
    const { decryption } = cluster;
    decryption.formerPassphrases = [...(decryption.formerPassphrases ?? []), former];
    tried = await tryAll(cli, cluster);
  }
}

const OPENS = {
  present: 'current passphrase',
  former: 'previous passphrase',
  neither: 'NEITHER',
} as const;

function triedTable(tried: readonly TriedBackup[], now: Date): string {
  return table(
    [{ title: 'BACKUP' }, { title: 'MADE' }, { title: 'OPENS WITH' }],
    tried.map(({ file, created, opens }) => [file, ageText(created, now), OPENS[opens]]),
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
  const after = editConfig(text, ['clusters', name, 'encryption'], reference);
  try {
    await writeFileAtomic(file, encodeText({ text: after, encoding }));
  } catch (cause) {
    throw configErrors.notWritten({ message: `${file} could not be written.`, cause });
  }
  const variable = secretVariable(secret);
  cli.out.note(
    `New backups of "${name}" are encrypted with the passphrase in ${variable}, or in the file that ${variable}_FILE ` +
      'names. On a terminal, you are asked for it. Keep a copy in a safe place: without it, nobody can open the backups.',
  );
}
