import { type Command, InvalidArgumentError, Option } from 'commander';
import { fromErrorInfo, toErrorInfo } from '../../../core/errors';
import type { InspectedFile, KeysQuery } from '../../../core/ports';
import type { Sheet } from '../../../core/model/sheet';
import { fileSheet } from '../../../sheets/fileSheet';
import { cliErrors } from '../../cliErrors';
import type { Cli } from '../../cli';
import {
  type DecryptionOptions,
  resolveSource,
  resolveSourceDecryption,
  sourceDocument,
  withDecryptionOptions,
} from '../../lookup/source';

export interface InspectOptions extends DecryptionOptions {
  format?: 'pretty' | 'json';
  kvdetails?: boolean;
  kvdepth?: number;
  kvfilter?: string;
}

/** Consul's own default for `-kvdepth`. */
const DEFAULT_DEPTH = 2;

export function withInspectOptions(command: Command): Command {
  return withDecryptionOptions(
    command
      .addOption(
        new Option(
          '--format <format>',
          'json: for a Consul snapshot, the same JSON as Consul prints',
        ).choices(['pretty', 'json']),
      )
      .option('--kvdetails', 'show the size of the keys by prefix')
      .option(
        '--kvdepth <n>',
        `number of key parts in a prefix (default: ${DEFAULT_DEPTH})`,
        parseDepth,
      )
      .option('--kvfilter <prefix>', 'only keys that start with this text'),
  );
}

/** Reads a backup or a file, and prints a summary of its contents. */
export async function inspect(cli: Cli, text: string, options: InspectOptions): Promise<void> {
  const { out, context } = cli;
  const keys = keysQuery(options);
  const source = await resolveSource(cli, text);
  const decryption = await resolveSourceDecryption(cli, source, options);
  const operations = await cli.operations();
  const inspected = await operations
    .inspect({ source: source.ref, decryption, keys }, context)
    .catch((error: unknown) => {
      throw keys === undefined ? error : toKvDetailsError(error);
    });
  const { document, vendor, error } = inspected;
  const fullDocument = { source: sourceDocument(source), ...document };
  if (options.format !== 'json') {
    out.document(fullDocument);
    if (vendor?.text) out.text(`${vendor.text}\n\n`);
    if (!out.options.json) out.sheet(terminalSheet(inspected), cli.services.clock.now());
  } else if (vendor === undefined) {
    out.raw(`${JSON.stringify(fullDocument, null, 2)}\n`);
  } else if (error === undefined) {
    // A script that reads the vendor's JSON expects a complete object or nothing.
    out.raw(`${vendor.json ?? ''}\n`);
  }
  if (error !== undefined) throw fromErrorInfo(error);
}

/** Removes the verdict's text if the error printed below it repeats that text. */
function terminalSheet(file: InspectedFile): Sheet {
  const sheet = fileSheet(file);
  if (!sheet.verdict || sheet.verdict.text !== file.error?.message) return sheet;
  const { tone, title, facts } = sheet.verdict;
  return { ...sheet, verdict: { tone, title, facts } };
}

/** Reports --kvdetails for a format without keys as a usage error. */
function toKvDetailsError(error: unknown): unknown {
  const { code, message } = toErrorInfo(error);
  if (code !== 'core.unsupported') return error;
  return cliErrors.usage({ message, next: 'Remove --kvdetails.' });
}

function keysQuery(options: InspectOptions): KeysQuery | undefined {
  const { kvdetails, kvdepth, kvfilter } = options;
  if (kvdetails) return { depth: kvdepth ?? DEFAULT_DEPTH, filter: kvfilter ?? '' };
  if (kvdepth === undefined && kvfilter === undefined) return undefined;
  throw cliErrors.usage({
    message: '--kvdepth and --kvfilter need --kvdetails.',
    next: 'Add --kvdetails.',
  });
}

function parseDepth(text: string): number {
  if (!/^\d{1,6}$/.test(text)) throw new InvalidArgumentError('Use a whole number.');
  return Number(text);
}
