import * as z from 'zod';
import type { LocalRuns } from '../../core/ports';
import { Journal, journalFields, readInterruptedJournals, removeJournal } from './journal';

const journalSchema = z.object(journalFields);

/** @param journals the folder of the cluster's journals */
export function localRuns(journals: string): LocalRuns {
  const folder = `${journals}-restores`;
  const read = () => readInterruptedJournals(folder, journalSchema);
  return {
    async begin({ log }) {
      const journal = await Journal.begin(folder, () => ({}), log);
      return {
        id: journal.run,
        async end(isClean) {
          if (isClean) await journal.clear();
          else journal.leaveForCleanup();
        },
      };
    },
    interrupted: async () => (await read()).map(({ run }) => run),
    async forget(id) {
      for (const { run, path } of await read()) if (run === id) await removeJournal(path);
    },
  };
}
