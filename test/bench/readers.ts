import { allReaders, runTrials } from '../integration/limits/trials';
import { type BenchRow, type Measured, sideBySide } from './measure';

const SCALE = 10;
/** Linear growth measures as 10, give or take the noise; quadratic growth as 100. */
const MAX_TIME_RATIO = 15;

/** How time and memory of each reader of outside data grow with its input. `--only=TEXT` selects readers by file or name. */
export async function bench(): Promise<BenchRow[]> {
  const only = process.argv.find((one) => one.startsWith('--only='))?.slice('--only='.length) ?? '';
  const rows: BenchRow[] = [];
  for (const { file, name, usual } of allReaders()) {
    if (!`${file} ${name}`.includes(only)) continue;
    const at = (scale: number) => async (): Promise<Measured> => {
      const { outcomes, ms, megabytes } = await runTrials({ file, name, faults: [], scale });
      if (!outcomes.join().startsWith('read: ')) throw new Error(`${name}: ${outcomes.join()}`);
      return { ms, rss: megabytes };
    };
    const { floor, ours } = await sideBySide(at(1), at(SCALE), 3);
    const row = (figure: string) => ({
      what: `${figure} for ${name}, ${SCALE} times as large`,
      floor: usual,
    });
    rows.push(
      { ...row('Time'), floorValue: floor.ms, ours: ours.ms, unit: 'ms', atMost: MAX_TIME_RATIO },
      { ...row('Memory'), floorValue: floor.rss, ours: ours.rss, unit: 'MB', atMost: SCALE },
    );
  }
  return rows;
}
