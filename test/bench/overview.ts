import { sampleCluster, sampleMarks, sampleOverview } from '../support/pages/sampleOverview';
import { ScreenPage } from '../support/pages/screenPage';
import { closeBrowser } from '../support/pages/browser';
import type { BenchRow } from './measure';

const TURNS = 5;

/** Compares the overview's page with 50 clusters and 10,000 backups to the one with 5 and 100. */
export async function bench(): Promise<BenchRow[]> {
  const few = await measure(5, 20);
  const many = await measure(50, 200);
  await closeBrowser();
  return Object.entries(many).map(([what, ours]) => ({
    what: `overview of 50 clusters and 10,000 backups, ${what}`,
    floor: '5 clusters and 100 backups',
    floorValue: few[what] ?? 0,
    ours,
    unit: 'ms',
  }));
}

/** Returns the best time of each step, up to the frame that shows its result. */
async function measure(clusterCount: number, backups: number): Promise<Record<string, number>> {
  const clusters = Array.from({ length: clusterCount }, (_, at) => sampleCluster(`c${at}`));
  const marks = Object.fromEntries(clusters.map(({ key }) => [key, sampleMarks(key, backups, 24)]));
  const best: Record<string, number> = {};
  for (let turn = 0; turn < TURNS; turn++) {
    const screen = await ScreenPage.open('overview');
    const times = await screen.page.evaluate(
      async (data) => {
        const timed = async (step: () => unknown) => {
          const start = performance.now();
          step();
          await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
          return performance.now() - start;
        };
        const key = new KeyboardEvent('keydown', { key: 'ArrowLeft' });
        return {
          'first drawing': await timed(() =>
            window.dispatchEvent(new MessageEvent('message', { data })),
          ),
          'another range': await timed(() =>
            document.querySelector<HTMLElement>('.ranges :last-child')?.click(),
          ),
          'an arrow key': await timed(() => document.querySelector('.track')?.dispatchEvent(key)),
        };
      },
      sampleOverview(clusters, marks),
    );
    for (const [what, ms] of Object.entries(times))
      best[what] = Math.min(best[what] ?? Infinity, ms);
    await screen.close();
  }
  return best;
}
