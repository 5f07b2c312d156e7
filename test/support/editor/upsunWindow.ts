import assert from 'node:assert/strict';
import { SHOP } from '../../mocks/upsun/sample';
import { startUpsunMock } from '../../mocks/upsun/server';
import type { Backup, UpsunMock } from '../../mocks/upsun/contract';
import { type Workbench, openWorkbench } from './workbench';

/** An editor window on an empty folder, with an Upsun mock. */
export interface UpsunWindow {
  upsun: UpsunMock;
  workbench: Workbench;
  /** The backups of an environment, newest first. */
  backups(environment: string): Backup[];
  /** Returns the parsed bodies of the matching requests. */
  sent(line: RegExp): unknown[];
  /** Stops everything, and asserts that the mock recorded no violations. */
  stop(): Promise<void>;
}

/** Uses the sample shop. Production is limited to two manual backups, and `main` already has two. */
export async function startUpsunWindow(): Promise<UpsunWindow> {
  const upsun = await startUpsunMock({ step: 250 });
  upsun.project(SHOP).settings.data_retention = {
    production: {
      max_backups: 20,
      default_config: { manual_count: 2, schedule: [{ interval: '1d', count: 7 }] },
    },
  };
  const workbench = await openWorkbench().catch(async (error: unknown) => {
    await upsun.stop();
    throw error;
  });
  return {
    upsun,
    workbench,
    backups: (environment) =>
      upsun
        .project(SHOP)
        .backups.filter((backup) => backup.environment === environment)
        .sort((a, b) => b.created_at.localeCompare(a.created_at)),
    sent: (line) =>
      upsun.requests
        .filter((request) => line.test(request.line))
        .map(({ body }) => (body === '' ? undefined : (JSON.parse(body) as unknown))),
    stop: async () => {
      await workbench.close();
      upsun.hold(false);
      await upsun.stop();
      assert.deepEqual(upsun.violations, []);
    },
  };
}
