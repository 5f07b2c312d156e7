import { type Command, CommanderError } from 'commander';
import { toErrorInfo } from '../core/errors';
import { type Cli, createCli } from './cli';
import { exitCodeOf, EXIT } from './cliErrors';
import { Output } from './terminal/output';
import { createProgram, type ProgramHooks } from './program';
import type { Services } from './services';
import type { Terminal } from './terminal/terminal';

/**
 * Runs one invocation of the command line, and returns its exit code. This is the only place that prints errors.
 *
 * @param typed without program and script
 * @param signal aborted when the user cancels
 */
export async function runCli(
  typed: readonly string[],
  terminal: Terminal,
  services: Services,
  signal: AbortSignal,
): Promise<number> {
  const argv = withServerValue(typed);
  let cli: Cli | undefined;
  let program: Command | undefined;
  const hooks: ProgramHooks = {
    cli: (global) => (cli = createCli(terminal, services, global, signal, argv)),
    writeOut: (text) => void terminal.stdout.write(text),
    writeErr: (text) => {
      if (!outputOptions(argv).json) terminal.stderr.write(text);
    },
  };
  try {
    program = await createProgram(hooks, argv);
    await program.parseAsync(argv, { from: 'user' });
    return cli?.outcome.exit ?? EXIT.done;
  } catch (error) {
    const code = exitCodeOf(error, program?.args[0]);
    if (code === EXIT.done) return code;
    // If parsing failed, there are no options, so the output options are taken directly from argv.
    const out = cli?.out ?? new Output(terminal, outputOptions(argv));
    out.clearProgress();
    const shown =
      error instanceof CommanderError && program !== undefined
        ? (await import('./usageError')).usageError(error, program)
        : error;
    let info = toErrorInfo(shown);
    if (cli !== undefined && info.code === 'openpgp.wrongPassphrase')
      info = await (await import('./passphraseAdvice')).withPreviousVariable(cli, info);
    out.error(info);
    return code;
  } finally {
    cli?.out.clearProgress();
  }
}

/** Only `init` can ask for the server. Elsewhere, the option needs its value. */
function withServerValue(argv: readonly string[]): readonly string[] {
  const at = argv.indexOf('--server');
  const lacksValue = at >= 0 && argv.includes('init') && (argv[at + 1] ?? '-').startsWith('-');
  return lacksValue ? argv.with(at, '--server=') : argv;
}

function outputOptions(argv: readonly string[]) {
  const end = argv.indexOf('--');
  const options = new Set(end < 0 ? argv : argv.slice(0, end));
  return { json: options.has('--json'), quiet: false, verbose: false };
}
