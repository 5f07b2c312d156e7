import { type Command, Help, type HelpConfiguration, type Option } from 'commander';
import { EXIT } from './cliErrors';
import { COMMAND_GROUPS } from './commandGroups';
import { fullName } from './commandNames';

const PROGRAM_FOOTER = `Name a backup by its ID, as ./FILE, or by its cluster for the newest restorable.
Options: --server, --config, --json, --quiet, --verbose, --version, --help`;

/** Options that few need, or that a message names when they are needed. The short help has only their names. */
const RARE_OPTIONS: Readonly<Record<string, string>> = {
  '': '--private-key --cluster --group --keys-file --keys-env --answer --accept --new-backup-folder',
  backup: '--part --no-part --on --new-passphrase --new-cluster',
  restore:
    '--platform --no-safety-backup --check-token-env --rename --kustomize --secret --secret-env',
  verify: '--dry-run --yes --remove',
  list: '--state --wide',
  show: '--platform --format --kvdetails --kvdepth --kvfilter',
  repair:
    '--timeout --no-safety-backup --kustomize --secret --secret-env --passphrase-env --all --always --report-again --answer-env',
  undo: '--no-safety-backup',
  prune: '--schedule --without-schedules --manual-count --max-backups',
};

export const HELP: HelpConfiguration = {
  showGlobalOptions: true,
  sortSubcommands: false,
  visibleCommands,
  formatHelp: (command, help) =>
    command.parent === null ? programHelp(command, help) : commandHelp(command, help),
};

/** Leaves out `help`. */
function visibleCommands(parent: Command): Command[] {
  return new Help().visibleCommands(parent).filter((command) => command.name() !== 'help');
}

function programHelp(program: Command, help: Help): string {
  const groups = Object.entries(COMMAND_GROUPS).map(([task, commands]) => {
    const lines = Object.entries(commands).map(([name, { summary }]) =>
      help.formatItem(name, 'history'.length, summary, help),
    );
    return [`${task}:`, ...lines].join('\n');
  });
  // The line must not break between a code and its word.
  const codes = Object.entries(EXIT).map(([word, code]) => `${code}_${word}`);
  const exitCodes = help.boxWrap(`Exit codes: ${codes.join(', ')}`, 80).replaceAll('_', ' ');
  const usage = `Usage: ${program.name()} COMMAND [options]`;
  return `${[usage, ...groups, PROGRAM_FOOTER].join('\n\n')}\n${exitCodes}\n`;
}

function commandHelp(command: Command, help: Help): string {
  const name = fullName(command);
  if (command.optsWithGlobals<{ verbose?: boolean }>().verbose === true)
    return Help.prototype.formatHelp.call(help, command, help);
  const options = command.options.filter(({ hidden }) => !hidden);
  const rare = options.filter((option) => isRare(name, option));
  const common = options.filter((option) => !rare.includes(option));
  // Without any, the help would lack its section "Options", which programs read.
  const shown = common.length > 0 ? common : help.visibleOptions(command).slice(-1);
  const short = Object.assign(Object.create(help) as Help, {
    showGlobalOptions: false,
    visibleGlobalOptions: () => [],
    visibleOptions: () => shown,
  });
  const flags = [...rare.map(({ long }) => long), '--server', '--config', '--json', '--quiet'];
  const more = `More options (explained by --help --verbose): ${flags.join(', ')}`;
  const text = Help.prototype.formatHelp.call(short, command, short);
  return `${text}\n${help.boxWrap(more, help.helpWidth ?? 80)}\n`;
}

function isRare(name: string, { long = '' }: Option): boolean {
  if (name === 'find' && long === '--cluster') return false;
  return [RARE_OPTIONS[''], RARE_OPTIONS[name]].some((flags) => flags?.split(' ').includes(long));
}
