import type { Command } from 'commander';
import type { PassphraseTestResult } from '../../../runtime/calls/passphraseOperations';
import type { ResolvedCluster } from '../../../runtime/cluster/resolvedCluster';
import { configErrors } from '../../../core/config/configErrors';
import {
  passphraseSecretName,
  previousValuesVariable,
  secretVariable,
} from '../../../core/config/secrets';
import { encryptedNoun } from '../../../core/config/encryptedFiles';
import type { ClusterConfig } from '../../../core/config/parse';
import { coreErrors } from '../../../core/errors';
import type { Cli, WithCli } from '../../cli';
import {
  encryptFiles,
  type EncryptOptions,
  reportEncryption,
  withPreviousSecrets,
} from '../../encryptFiles';
import { configOption, requireCluster } from '../../configuration';
import { programCall } from '../../terminal/programCall';
import { gpgNotes, passphraseVariable } from '../../passphraseAdvice';
import { assertCanConfirm } from '../../terminal/prompt';
import { requireSystem, resolveClusterSecrets } from '../../secrets';
import type { Table } from '../../../core/model/sheet';
import { ageText, counted } from '../../../text/figures';
import { keepPassphraseText } from '../../../flows/encryption/askNewPassphrase';
import { offerNewRepository, startNewRepository } from '../../../flows/encryption/newRepository';
import { turnOnEncryption } from '../../../flows/encryption/turnOnEncryption';
import { terminalCaller } from '../../init/terminalCaller';

interface Options extends EncryptOptions {
  change?: boolean;
  encryptAgain?: boolean;
  newRepository?: boolean;
  turnOn?: boolean;
}

export function passphraseCommand(program: Command, withCli: WithCli): void {
  program
    .command('passphrase')
    .description('change the passphrase, show which backups it opens, and re-encrypt old ones')
    .argument('<cluster>', 'name of a cluster')
    .option(
      '--change',
      'store a new passphrase, also for the schedules, and keep the previous ones; without a terminal, it is read from its variable',
    )
    .option(
      '--turn-on',
      'encrypt new backups with a passphrase: writes this into the configuration',
    )
    .option(
      '--encrypt-again',
      'bring all backups and their copies to the configured passphrase or public keys',
    )
    .option(
      '--new-repository',
      'store later incremental backups in a new repository, which no previous passphrase opens',
    )
    .option('--passphrase-env <name>', 'environment variable with a previous passphrase')
    .option(
      '--private-key <file>',
      'file with a private key that opens the old backups; --passphrase-env is then the passphrase of the key',
    )
    .option('--yes', 'with --encrypt-again: do not ask for confirmation')
    .action(
      withCli<Options>(async (cli, [name = ''], options) => {
        const { encryptAgain: encrypts = false, newRepository, turnOn, yes } = options;
        if (encrypts) assertCanConfirm(cli, yes, 'Encrypting backups');
        const before = requireCluster(await cli.configuration(), name);
        const config = turnOn ? await turnOnPassphrase(cli, before) : before;
        const sharing = options.change
          ? await (await import('./changePassphrase')).changePassphrase(cli, config, options)
          : [];
        for (const other of sharing.slice(encrypts ? 1 : 0))
          cli.out.note(
            `To re-encrypt the older backups, run "${programCall()} manage passphrase ${other.name} --encrypt-again${await configOption(cli, other)}".`,
          );
        for (const note of await gpgNotes(cli, config)) cli.out.note(note);
        if (newRepository) await startNewRepository(terminalCaller(cli, config.file), config);
        // Re-encrypting asks for itself.
        for (const changed of sharing.slice(encrypts ? 1 : 0)) {
          const caller = { ...terminalCaller(cli, changed.file), takesDefaults: yes };
          await offerNewRepository(caller, await resolveEncryption(cli, changed, options));
        }
        if (encrypts) await encryptBackups(cli, config, options);
        else if (turnOn === true || newRepository === true || options.change === true)
          cli.out.document({ cluster: name, backups: [], encryptedAgain: [] });
        else await showPassphrases(cli, config, options);
      }),
    );
}

async function encryptBackups(cli: Cli, config: ClusterConfig, options: Options): Promise<void> {
  const { name } = config;
  if (config.encryption === 'none') {
    throw coreErrors.unsupported({
      message: `Encryption is off for "${name}".`,
      next: 'Add --turn-on, or set "encryption" for this cluster in the configuration.',
    });
  }
  const cluster = await resolveEncryption(cli, config, options);
  // Testing takes a moment for each backup, and only the JSON of this option has the results.
  const isTested =
    options.encryptAgain && cli.out.options.json && cluster.encryption.kind === 'passphrase';
  const document = {
    cluster: name,
    backups: isTested ? await tryPassphrasesOnBackups(cli, cluster) : [],
  };
  const result = await encryptFiles(cli, config, cluster, options);
  reportEncryption(cli, document, result, {
    needsPassphrase: previousPassphraseAdvice(cli, config),
  });
}

/** @throws `config.otherPassphrase` if no known passphrase opens a backup */
async function showPassphrases(cli: Cli, config: ClusterConfig, options: Options): Promise<void> {
  const { name, encryption } = config;
  if (passphraseVariable(config) === undefined) {
    throw coreErrors.unsupported({
      message: `Backups of "${name}" are not encrypted with a passphrase.`,
      next:
        encryption === 'none'
          ? 'To encrypt new backups with a passphrase, add --turn-on.'
          : 'To re-encrypt the backups for the configured public keys, add --encrypt-again.',
    });
  }
  const cluster = await resolveEncryption(cli, config, options);
  const tried = await tryPassphrasesOnBackups(cli, cluster);
  if (tried.length > 0)
    cli.out.sheet({ tables: [passphraseTable(tried, cli.services.clock.now())] });
  else cli.out.note(`No backup of "${name}" is encrypted with a passphrase.`);
  cli.out.document({ cluster: name, backups: tried, encryptedAgain: [] });
  const unopened = tried.filter(({ opens }) => opens === 'neither');
  if (unopened.length === 0) return;
  throw configErrors.otherPassphrase({
    message: `${counted(unopened.length, 'backup')} of "${name}" can't be opened with the current or a previous passphrase.`,
    next: previousPassphraseAdvice(cli, config),
  });
}

function previousPassphraseAdvice(cli: Cli, config: ClusterConfig): string {
  const variable = passphraseVariable(config);
  if (variable === undefined || cli.terminal.laptop !== undefined)
    return 'Put the previous passphrase into an environment variable and name it with --passphrase-env.';
  const previous = previousValuesVariable(variable);
  return `Put the previous passphrases into ${previous}, one per line. Or put them into a file, and its path into ${previous}_FILE.`;
}

async function resolveEncryption(cli: Cli, config: ClusterConfig, options: Options) {
  const connection = connectionWithoutSecrets(config);
  return withPreviousSecrets(
    cli,
    { ...(await resolveClusterSecrets(cli, { ...config, connection })), config },
    options,
  );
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

/** Prints where the passphrase is read from, because the configuration never contains it. */
async function turnOnPassphrase(cli: Cli, config: ClusterConfig): Promise<ClusterConfig> {
  const { name, file, encryption } = config;
  const { capabilities } = await requireSystem(cli, config);
  const noun = encryptedNoun(capabilities);
  const reminder = keepPassphraseText(capabilities);
  if (encryption !== 'none') {
    cli.out.note(`The ${noun} of "${name}" are encrypted already.`);
    return config;
  }
  const variable = secretVariable(passphraseSecretName(name));
  const server = cli.terminal.laptop && (await import('../../init/serverSchedules'));
  const encrypted = await turnOnEncryption(
    {
      ...terminalCaller(cli, file),
      providePassphrase: async (changed) => server?.requireStoredPassphrase(cli, changed, variable),
      reachesSchedules: server !== undefined,
    },
    config,
  );
  if (server !== undefined) {
    cli.out.note(`New ${noun} of "${name}" are encrypted. ${reminder}`);
    await server.renewServerSchedules(cli);
    return encrypted;
  }
  cli.out.note(
    `New ${noun} of "${name}" are encrypted with the passphrase in ${variable}, or in the file that ${variable}_FILE ` +
      `names. On a terminal, you are asked for it. ${reminder}`,
  );
  return encrypted;
}
