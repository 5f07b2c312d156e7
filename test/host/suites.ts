import { emptyCounts, recordFailure, type TestCounts, writeCounts } from '../support/reporter';

/** The ways the editor is opened; each has a folder of tests. `bench` runs only when it is named. */
const suites = ['trusted', 'untrusted', 'bench'] as const;
export type Suite = (typeof suites)[number];

/** Runs the suites named as arguments, or all by default. Like mocha, exits with the number of failures. */
export async function runSuites(
  where: string,
  run: (suite: Suite) => Promise<TestCounts>,
): Promise<void> {
  const total = emptyCounts();
  for (const suite of chosenSuites(process.argv.slice(2))) {
    console.log(`\n${where}, ${suite} workspace`);
    add(
      total,
      await run(suite).catch((error: unknown): TestCounts => {
        const counts = emptyCounts();
        recordFailure(counts, `The ${suite} suite`, error);
        console.error(error);
        return counts;
      }),
    );
  }
  writeCounts(total);
  const { passed, failed, missing } = total;
  console.log(`\n${passed} passed, ${failed} failed`);
  process.exitCode = passed === 0 && failed === 0 ? 1 : Math.min(failed + missing.length, 255);
}

function chosenSuites(args: readonly string[]): readonly Suite[] {
  for (const name of args) {
    if (!suites.some((suite) => suite === name)) throw new Error(`No suite is called ${name}`);
  }
  return suites.filter((suite) => (args.length === 0 ? suite !== 'bench' : args.includes(suite)));
}

function add(total: TestCounts, part: TestCounts): void {
  for (const kind of ['passed', 'failed', 'skipped'] as const) total[kind] += part[kind];
  total.failures.push(...part.failures);
  total.missing.push(...part.missing);
}
