import type { Operations } from '../runtime/operations';
import type { HostedBackup } from '../core/model/model';
import type { RunContext } from '../core/ports';
import { untilCancelled } from '../core/util/untilCancelled';
import { type Configuration, configurationFile, loadConfiguration } from './configuration';
import { EXIT } from './cliErrors';
import type { ListedBackup } from './lookup/lookupTypes';
import { Output } from './terminal/output';
import type { Services } from './services';
import type { Terminal } from './terminal/terminal';

export interface GlobalOptions {
  config?: string;
  /** Empty if `init` is to ask for it. */
  server?: string;
  json?: boolean;
  quiet?: boolean;
  verbose?: boolean;
}

/** A backup in a backup folder, or on the platform of a cluster. */
export type ChosenBackup = ListedBackup | { cluster: string; hosted: HostedBackup };

/** Everything that one invocation of the command line works with. */
export interface Cli {
  /** The command line as it was typed, without the program. */
  readonly argv: readonly string[];
  /** The same with IDs in place of clusters and times, so that it means the same backups later. */
  argvWithIds?: readonly string[];
  readonly terminal: Terminal;
  readonly services: Services;
  readonly out: Output;
  readonly context: RunContext;
  /** Whether the user can be prompted. Never true with --json. */
  readonly interactive: boolean;
  /** The secrets that the user typed, by purpose, so that each is asked for only once. */
  readonly typedSecrets: Map<string, string>;
  /** The backups that were chosen for a cluster's name, by ID, so that a command finds exactly these. */
  readonly chosenBackups: Map<string, ChosenBackup>;
  /** The clusters of which the user was told that their copies are used. A command looks a backup up several times. */
  readonly clustersReadFromCopies: Set<string>;
  /** The exit code if nothing throws: `EXIT.done`, unless a command changes it. */
  readonly outcome: { exit: number };
  /** Returns the path of the configuration file, whether or not it exists. */
  configurationFile(): Promise<string>;
  /** Reads the configuration once, and caches it. */
  configuration(): Promise<Configuration>;
  operations(): Promise<Operations>;
}

export function createCli(
  terminal: Terminal,
  services: Services,
  global: GlobalOptions,
  signal: AbortSignal,
  argv: readonly string[] = [],
): Cli {
  const json = global.json ?? false;
  const out = new Output(terminal, {
    json,
    quiet: global.quiet ?? false,
    verbose: global.verbose ?? false,
  });
  let configuration: Promise<Configuration> | undefined;
  let operations: Promise<Operations> | undefined;
  return {
    argv,
    terminal,
    services,
    out,
    context: {
      signal,
      progress: out.progress,
      log: out.log,
      clock: services.clock,
    },
    interactive: terminal.isTerminal.stdin && terminal.isTerminal.stderr && !json,
    typedSecrets: new Map(),
    chosenBackups: new Map(),
    clustersReadFromCopies: new Set(),
    outcome: { exit: EXIT.done },
    configurationFile: () => configurationFile(services, terminal, global.config),
    configuration: () =>
      (configuration ??= untilCancelled(
        loadConfiguration(services, terminal, global.config, out.log),
        signal,
      )),
    operations: () =>
      (operations ??= configurationFile(services, terminal, global.config).then((file) =>
        services.operations('command line', file),
      )),
  };
}

/** The body of a command, called with the parsed arguments. It throws on any failure. */
export type CommandAction<O> = (cli: Cli, args: string[], options: O) => Promise<void>;

/** Wraps an action as a handler for commander. */
export type WithCli = <O>(action: CommandAction<O>) => (...params: unknown[]) => Promise<void>;

/** Returns a `Cli` that prints the configuration's warnings when the configuration is first read. */
export function withConfigWarnings(cli: Cli): Cli {
  let loading: Promise<Configuration> | undefined;
  const loadAndWarn = async () => {
    const configuration = await cli.configuration();
    const { file, warnings } = configuration;
    for (const { line, message } of warnings) cli.out.warn(`${file}:${line}: ${message}`);
    return configuration;
  };
  return { ...cli, configuration: () => (loading ??= loadAndWarn()) };
}
