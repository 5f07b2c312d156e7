import type { DataSite, LocalRuns } from '../../core/ports';
import type { UpsunConnections } from './api/connections';
import { deleteVariable, listRecords, RECORD_PREFIX, saveVariable } from './export/records';
import { rememberHalfRestored } from './hosted/backupMarks';

/** The platform can't stop an app without its databases and its ssh, so there are no users to hold. */
export function upsunSite(upsun: UpsunConnections, runs: LocalRuns): DataSite {
  return {
    runs,
    hold: () => Promise.resolve(),
    release: () => Promise.resolve(new Map()),
    records: {
      list: async (signal) => listRecords(await upsun.api(), signal),
      save: async (record, signal) =>
        saveVariable(await upsun.api(), RECORD_PREFIX + record.id, record, signal),
      async delete(id, signal) {
        const api = await upsun.api();
        await rememberHalfRestored(api, id, signal);
        await deleteVariable(api, RECORD_PREFIX + id, signal);
      },
    },
  };
}
