import { isatty } from 'node:tty';
import { toErrorInfo } from '../core/errors';
import { EXIT } from './cliErrors';
import { exitProcess, forceExit, HANDLED_SIGNALS, unlessAbandoned } from './exit';
import { runCli } from './runCli';
import { createServices, type HangUpHandler } from './services';
import { flushStream, processTerminal } from './terminal/terminal';

// The launcher sets it. A hook that starts an Electron app must not inherit it.
delete process.env['ELECTRON_RUN_AS_NODE'];

const terminal = processTerminal();
const controller = new AbortController();
const warn = async (text: string): Promise<void> => {
  terminal.stderr.write(text);
  await flushStream(terminal.stderr);
};
const hangUp: HangUpHandler = { listener: undefined };

/** Whether the terminal window was closed. That sends SIGHUP, the same signal that asks to reload the configuration. */
const hasLostConsole = () =>
  process.platform === 'win32' || (terminal.isTerminal.stderr && !isatty(2));

// The first signal cancels and cleans up. The second one exits immediately.
for (const signal of HANDLED_SIGNALS) {
  process.on(signal, () => {
    if (
      signal === 'SIGHUP' &&
      hangUp.listener !== undefined &&
      (hangUp.alsoIfClosed || !hasLostConsole())
    ) {
      hangUp.listener();
      return;
    }
    if (controller.signal.aborted) forceExit(EXIT.cancelled);
    controller.abort();
    if (terminal.isTerminal.stderr) {
      terminal.stderr.write('\nCancelling... (press Ctrl+C again to stop immediately)\n');
    }
  });
}

const argv = process.argv.slice(2);
const command = runCli(argv, terminal, createServices(terminal, hangUp), controller.signal);
void unlessAbandoned(command)
  .catch((error: unknown) => {
    const { message, next } = toErrorInfo(error);
    terminal.stderr.write(`Error: ${message}\nNext: ${next}\n`);
    return EXIT.failed;
  })
  .then(async (code) => {
    await Promise.all([flushStream(terminal.stdout), flushStream(terminal.stderr)]);
    // A connection left open must not keep a cron job alive.
    await exitProcess(code, warn);
  });
