import { parseArgs } from 'node:util';
import { DEFAULT_SAMPLES, STARTERS } from './clusters';
import { SERVER_SAMPLE } from './sampleServer';

/** What `npm start` was asked for. */
export interface StartOptions {
  samples: string[];
  verbose: boolean;
  help: boolean;
}

const SAMPLES = [...Object.keys(STARTERS), SERVER_SAMPLE];
const FURTHER_SAMPLES = SAMPLES.filter((name) => !DEFAULT_SAMPLES.includes(name));

export const MORE_SAMPLES = `To add a sample, run "npm start -- --with NAME": ${FURTHER_SAMPLES.join(', ')} or all.`;

export const USAGE = `${MORE_SAMPLES}\nTo see each step, add --verbose.`;

/** @throws Error for an unknown option or sample */
export function parseOptions(args: string[]): StartOptions {
  const { values, positionals } = parseArgs({
    args,
    // Without "--", npm keeps "--with" for itself, and passes on only the name.
    allowPositionals: true,
    options: {
      with: { type: 'string', multiple: true, default: [] },
      verbose: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const named = [...values.with, ...positionals].flatMap((text) => text.toLowerCase().split(','));
  const unknown = named.find((name) => name !== 'all' && !SAMPLES.includes(name));
  if (unknown !== undefined) throw new Error(`There is no sample "${unknown}".`);
  const wanted = named.includes('all') ? SAMPLES : [...DEFAULT_SAMPLES, ...named];
  const samples = SAMPLES.filter((name) => wanted.includes(name));
  return { samples, verbose: values.verbose, help: values.help };
}
