import { adviceOf, type Advice } from '../../core/advice';
import { stepFromLaptop } from './laptop';
import { renderAdvice, withRenderedAdvice, type GivenOptions } from './renderAdvice';
import { defined } from '../../core/util/defined';
import type { ErrorInfo } from '../../core/errors';
import type { Log, ProgressUpdate } from '../../core/ports';
import { redact } from '../../core/util/redact';
import type { Terminal } from './terminal';
import { TerminalProgress } from './terminalProgress';
import { wrapProse } from './wrapProse';
import { printable, printableJson } from '../../text/escape';
import type { Sheet, SheetForms } from '../../core/model/sheet';
import { renderResult, renderSheet } from './renderSheet';

export interface OutputOptions {
  /** Prints one JSON document to stdout, and JSON lines to stderr. */
  json: boolean;
  /** Prints only results and errors. */
  quiet: boolean;
  /** Also prints the log and the details of errors. */
  verbose: boolean;
}

/**
 * Prints all output of a command. Results go to stdout, everything else to stderr. Secrets that were used are masked in
 * both.
 */
export class Output {
  private readonly secrets = new Set<string>();
  private readonly progressBar: TerminalProgress | undefined;
  readonly colour: boolean;
  private members: object | undefined;
  private given: GivenOptions | undefined;

  constructor(
    private readonly terminal: Terminal,
    readonly options: OutputOptions,
  ) {
    const { env, isTerminal } = terminal;
    const isCapableTerminal = isTerminal.stderr && env.TERM !== 'dumb';
    this.colour = isCapableTerminal && !env.NO_COLOR && !options.json;
    if (isCapableTerminal && !options.json && !options.quiet && !terminal.laptop) {
      this.progressBar = new TerminalProgress({
        write: (text) => void terminal.stderr.write(text),
        columns: () => terminal.columns(),
        now: () => performance.now(),
        isAscii: !/utf-?8/i.test(env.LC_ALL || env.LC_CTYPE || env.LANG || 'UTF-8'),
      });
    }
  }

  /** Masks this value in all later output. */
  maskSecret(secret: string): void {
    this.secrets.add(secret);
  }

  /** Sets the options that the commands in later advice repeat. */
  repeatInAdvice(given: GivenOptions): void {
    this.given = given;
  }

  readonly adviceText = (advice: Advice): string =>
    renderAdvice(advice, this.given ?? {}, this.terminal);

  /** Returns the next step of an error, with commands that work for this user. */
  nextStep(error: Pick<ErrorInfo, 'code' | 'next' | 'advice'>): string {
    const step = adviceOf(error);
    return this.adviceText(this.terminal.laptop ? stepFromLaptop(error.code, step) : step);
  }

  /** Prints a result as text. Does nothing with --json. */
  text(text: string): void {
    if (this.options.json) return;
    this.write(this.terminal.stdout, this.sanitize(text));
  }

  /** Like `text`, for sentences: in a terminal, they are wrapped. */
  prose(text: string): void {
    this.text(wrapProse(this.sanitize(text), this.terminal, 'stdout'));
  }

  /** Prints a sheet or a part of one. Does nothing with --json. */
  sheet(sheet: Partial<Sheet>, now = new Date()): void {
    if (!this.options.json) this.text(this.sheetText(sheet, now));
  }

  /** Prints the short form, or with --verbose the complete one. Does nothing with --json. */
  fitted(forms: SheetForms, now = new Date()): void {
    if (this.options.json) return;
    this.sheet(this.options.verbose ? forms.complete() : forms.short(), now);
  }

  /** Prints a command's result as one line, and its remarks. Does nothing with --json. */
  result(sheet: Sheet): void {
    const { lines, remarks } = renderResult(sheet);
    const [summary = '', ...paths] = lines;
    this.prose(`${summary}\n`);
    for (const path of paths) this.text(`${path}\n`);
    for (const remark of remarks) this.note(remark);
  }

  /** Renders a sheet at the terminal's width. Secrets are masked first, because wrapping could split them. */
  sheetText(sheet: Partial<Sheet>, now = new Date()): string {
    const width = this.terminal.isTerminal.stdout ? this.terminal.columns() : Infinity;
    const isUnchanged =
      this.secrets.size === 0 && this.given === undefined && !this.terminal.laptop;
    const masked = isUnchanged ? sheet : (JSON.parse(this.maskedJson(sheet)) as Sheet);
    return renderSheet(masked, { width, now });
  }

  /** Prints a result unchanged, without masking. */
  raw(text: string | Uint8Array): void {
    this.write(this.terminal.stdout, text);
  }

  /** Prints a result as JSON. Does nothing without --json. */
  document(value: unknown): void {
    if (!this.options.json) return;
    const all = this.members === undefined ? value : Object.assign({}, value, this.members);
    this.write(this.terminal.stdout, `${printableJson(this.maskedJson(all))}\n`);
  }

  /** Adds members to the JSON document that the command prints later. */
  addToDocument(members: object): void {
    this.members = { ...this.members, ...members };
  }

  /** Prints to stderr what a result is based on, even with --quiet or --json. */
  announce(message: string): void {
    if (this.options.json)
      this.writeJsonLine({ type: 'log', level: 'info', message: this.mask(message) });
    else this.writeProse(message);
  }

  private maskedJson(value: unknown): string {
    return JSON.stringify(
      value,
      (_, v: unknown) =>
        typeof v === 'string'
          ? this.mask(v)
          : withRenderedAdvice(withoutEditorMembers(v), this.adviceText),
      2,
    );
  }

  /** Prints a side note to stderr. Does nothing with --json or --quiet. */
  note(text: string): void {
    if (this.options.json || this.options.quiet) return;
    this.writeProse(text);
  }

  warn(message: string): void {
    if (!this.options.quiet) this.alert(message);
  }

  /** Prints a warning even with --quiet, because it affects how far the result can be trusted. */
  alert(message: string): void {
    if (this.options.json) this.writeJsonLine({ type: 'warning', message: this.mask(message) });
    else this.message('Warning:', 33, message);
  }

  /** Prints a timestamped line, for a command whose main output is a log, such as the agent. */
  logEntry(at: Date, level: keyof Log, message: string): void {
    const { json, quiet, verbose } = this.options;
    if (level === 'debug' ? !verbose : level === 'info' && quiet) return;
    const time = at.toISOString();
    if (json) this.writeJsonLine({ type: 'log', at: time, level, message: this.mask(message) });
    else {
      const flat = this.sanitize(message).replace(/\s*\n\s*/g, ' ');
      this.write(this.terminal.stderr, `${time} ${level.padEnd(5)} ${flat}\n`);
    }
  }

  /** Prints an error's message, its code in brackets, and what to do next. */
  error(info: ErrorInfo): void {
    const detail = this.options.verbose ? info.detail : undefined;
    const next = this.mask(this.nextStep(info));
    if (this.options.json) {
      const { code, category, unfinished } = info;
      const message = this.mask(info.message);
      this.writeJsonLine({
        type: 'error',
        code,
        category,
        message,
        next,
        ...defined({ detail: detail && this.mask(detail), unfinished }),
      });
      return;
    }
    const text = `${info.message} [${info.code}]`;
    // As with diff(1), a difference has an exit code, but is no failure.
    if (info.code === 'cli.different') this.writeProse(text);
    else this.message('Error:', 31, text);
    if (next !== '') this.writeProse(`Next: ${next}`);
    if (detail !== undefined) this.write(this.terminal.stderr, `${this.sanitize(detail)}\n`);
  }

  readonly progress = (update: ProgressUpdate): void => {
    if (this.terminal.isTerminal.stderr)
      this.terminal.laptop?.progress({ ...update, phase: this.sanitize(update.phase) });
    this.progressBar?.update({ ...update, phase: this.sanitize(update.phase) });
  };

  /**
   * The log for operations. Errors are only shown with --verbose, because the error that ends the command is printed
   * anyway.
   */
  readonly log: Log = {
    debug: (message) => this.logIfVerbose('debug', message),
    info: (message) => this.logIfVerbose('info', message),
    warn: (message) =>
      this.options.verbose ? this.logIfVerbose('warn', message) : this.warn(message),
    error: (message) => this.logIfVerbose('error', message),
  };

  /** Removes the progress line. */
  clearProgress(): void {
    this.progressBar?.clear();
  }

  private logIfVerbose(level: keyof Log, message: string): void {
    if (!this.options.verbose) return;
    const masked = this.mask(message);
    if (this.options.json) this.writeJsonLine({ type: 'log', level, message: masked });
    else this.write(this.terminal.stderr, `${level}: ${printable(masked)}\n`);
  }

  private message(head: string, colour: number, text: string): void {
    const shown = this.colour ? `\x1b[${colour}m${head}\x1b[0m` : head;
    const wrapped = wrapProse(`${head} ${this.sanitize(text)}`, this.terminal);
    this.write(this.terminal.stderr, `${shown}${wrapped.slice(head.length)}\n`);
  }

  /** Secrets are masked first, because wrapping could split them. */
  private writeProse(text: string): void {
    this.write(this.terminal.stderr, `${wrapProse(this.sanitize(text), this.terminal)}\n`);
  }

  private writeJsonLine(value: unknown): void {
    this.write(this.terminal.stderr, `${printableJson(JSON.stringify(value))}\n`);
  }

  private write(stream: Terminal['stdout'], text: string | Uint8Array): void {
    this.progressBar?.clear();
    stream.write(text);
  }

  private sanitize(text: string): string {
    return printable(this.mask(text));
  }

  private mask(text: string): string {
    return redact(text, this.secrets);
  }
}

/** An error's `brief` and `fix` are only for the editor. Documents also contain data from clusters, which stays as it is. */
function withoutEditorMembers(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const isError = ['code', 'category', 'message', 'next'].every((key) => key in value);
  return isError ? { ...value, brief: undefined, fix: undefined } : value;
}
