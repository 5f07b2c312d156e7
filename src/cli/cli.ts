import type { Operations } from '../app/operations';
import type { RunContext } from '../core/ports';
import { untilCancelled } from '../core/untilCancelled';
import { configurationFile, loadConfiguration } from './configuration';
import type { Configuration } from './configuration';
import { EXIT } from './cliErrors';
import { Output } from './output';
import type { Services } from './services';
import type { Terminal } from './terminal';

export interface GlobalOptions {
  config?: string;
  json?: boolean;
  quiet?: boolean;
  verbose?: boolean;
}

/** What one call of the command line works with. */
export interface Cli {
  readonly terminal: Terminal;
  readonly services: Services;
  readonly out: Output;
  readonly context: RunContext;
  /** Whether somebody is there to be asked. Never with --json. */
  readonly interactive: boolean;
  /** Secrets the person typed, by what they are for, so that each is asked for once. */
  readonly answers: Map<string, string>;
  /** What the process ends with where nothing fails: `EXIT.done`, unless a command found otherwise. */
  readonly outcome: { exit: number };
  /** Read once. */
  configuration(): Promise<Configuration>;
  operations(): Promise<Operations>;
}

export function createCli(
  terminal: Terminal,
  services: Services,
  global: GlobalOptions,
  signal: AbortSignal,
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
    answers: new Map(),
    outcome: { exit: EXIT.done },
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

/** What a command does once its arguments are read. It throws for every end but a good one. */
export type Action<O> = (cli: Cli, args: string[], options: O) => Promise<void>;

/** Makes an action into what commander calls. */
export type WithCli = <O>(action: Action<O>) => (...params: unknown[]) => Promise<void>;

/** The same, and what the configuration hardly means is told of when it is first read. */
export function withWarnings(cli: Cli): Cli {
  let read: Promise<Configuration> | undefined;
  const readAndTell = async () => {
    const configuration = await cli.configuration();
    const { file, warnings } = configuration;
    for (const { line, message } of warnings) cli.out.warn(`${file}:${line}: ${message}`);
    return configuration;
  };
  return { ...cli, configuration: () => (read ??= readAndTell()) };
}
