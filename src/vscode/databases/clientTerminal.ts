import * as vscode from 'vscode';
import type { DatabaseUser } from '../../core/ports';
import { printable } from '../../text/escape';

type Input = Awaited<ReturnType<DatabaseUser['read']>>;

/** Starts of control sequences that do more than draw: they could use the clipboard, or make links. */
// eslint-disable-next-line no-control-regex -- They are what is looked for.
const BEYOND_THE_SCREEN = /\x1b(?![[(=>78M])|[\x80-\x9f]/g;

/** A terminal of the editor for a program that an operation runs. It has no process, so no secret has to be passed on. */
export class ClientTerminal {
  readonly #output = new vscode.EventEmitter<string>();
  readonly #decoder = new TextDecoder();
  /** The start of a control sequence, whose rest is in the next bytes. */
  #unfinished = '';
  readonly #inputs: Input[] = [];
  #onInput = (): void => undefined;
  #terminal: vscode.Terminal | undefined;
  #opened: Promise<void> | undefined;

  /** @param onShown is called when the program first reads, which shows the terminal */
  constructor(
    private readonly name: string,
    private readonly greeting: string,
    private readonly onShown: () => void,
  ) {}

  /** @param ended from the operation's client, which waits for each callback */
  readonly read = async (ended?: AbortSignal): Promise<Input> => {
    await this.#open();
    if (this.#inputs.length === 0 && ended?.aborted !== true) {
      const wake = () => this.#onInput();
      ended?.addEventListener('abort', wake);
      await new Promise<void>((resolve) => (this.#onInput = resolve));
      ended?.removeEventListener('abort', wake);
    }
    return this.#inputs.shift();
  };

  readonly write = async (bytes: Uint8Array): Promise<void> => {
    await this.#open();
    const text = this.#unfinished + this.#decoder.decode(bytes, { stream: true });
    this.#unfinished = text.endsWith('\x1b') ? '\x1b' : '';
    this.#output.fire(text.replace(BEYOND_THE_SCREEN, ''));
  };

  /** Leaves the terminal open, so that its output can still be read. */
  endWith(reason: string): void {
    this.#output.fire(`\r\n\r\n${printable(reason)}\r\n`);
    this.#output.dispose();
  }

  dispose(): void {
    this.#terminal?.dispose();
    this.#output.dispose();
  }

  #push(input: Input): void {
    const last = this.#inputs.at(-1);
    // Each read is a round trip to a server, so it takes all keys that were typed meanwhile.
    if (input instanceof Uint8Array && last instanceof Uint8Array)
      this.#inputs.splice(-1, 1, Buffer.concat([last, input]));
    else this.#inputs.push(input);
    this.#onInput();
  }

  /** Output before `open` would be lost. */
  #open(): Promise<void> {
    return (this.#opened ??= new Promise((resolve) => {
      const pty: vscode.Pseudoterminal = {
        onDidWrite: this.#output.event,
        open: (size) => {
          this.#output.fire(`${printable(this.greeting)}\r\n`);
          if (size !== undefined) this.#push(size);
          resolve();
        },
        close: () => {
          this.#push(undefined);
          resolve();
        },
        handleInput: (text) => this.#push(Buffer.from(text)),
        setDimensions: (size) => this.#push(size),
      };
      const iconPath = new vscode.ThemeIcon('database');
      this.#terminal = vscode.window.createTerminal({ name: this.name, pty, iconPath });
      this.#terminal.show();
      this.onShown();
    }));
  }
}
