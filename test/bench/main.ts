import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Bench, BenchRow } from './measure';
import { CEILINGS, ratioOf, verdictOf } from './targets';

const HELPER_FILES = ['editorCalls', 'inEditor', 'main', 'measure', 'scripts', 'site', 'targets'];

/** The file of each benchmark, by its name. */
const FILES = new Map(
  readdirSync(__dirname, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.js'))
    .map((file) => [basename(file, '.js'), join(__dirname, file)]),
);

/**
 * Runs the benchmarks that the command line names, or all below this folder, and prints each result next to its baseline.
 * Exits with 1 if a row is neither within its target nor within its ceiling.
 */
async function main(): Promise<void> {
  for (const name of chosenBenchmarks()) {
    const started = performance.now();
    const rows = await run(name);
    console.log(`\n${name} (${Math.round((performance.now() - started) / 1000)} s)`);
    for (const row of rows) {
      const verdict = verdictOf(row);
      console.log(`  ${row.what}: ${figures(row)}; ${limits(row)}: ${verdict}`);
      if (verdict === 'FAILED') process.exitCode = 1;
    }
  }
}

async function run(name: string): Promise<BenchRow[]> {
  const [file = '', part] = name.split(':');
  const loaded = (await import(FILES.get(file) ?? file)) as Bench;
  const rows = part === undefined ? loaded.bench() : loaded.parts?.[part]?.();
  if (rows === undefined) throw new Error(`"${name}" is not a part of ${file}.`);
  return rows;
}

function chosenBenchmarks(): string[] {
  const all = [...FILES.keys()].filter((name) => !HELPER_FILES.includes(name));
  const named = process.argv.slice(2).filter((argument) => !argument.startsWith('--'));
  const unknown = named.find((name) => !all.includes(name.replace(/:.*/, '')));
  if (unknown !== undefined) throw new Error(`"${unknown}" is not one of: ${all.join(', ')}.`);
  return named.length === 0 ? all : named;
}

function figures(row: BenchRow): string {
  const amount = (value: number) => `${value.toFixed(0)} ${row.unit}`;
  const times = ratioOf(row).toFixed(2);
  return `${amount(row.ours)}, ${times} times ${row.floor} (${amount(row.floorValue)})`;
}

function limits({ what, atMost }: BenchRow): string {
  const target = atMost === undefined ? 'no target' : `target ${atMost}`;
  return what in CEILINGS ? `${target}, ceiling ${CEILINGS[what]}` : target;
}

main().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
