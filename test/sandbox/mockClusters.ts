import { startDcosMock } from '../mocks/dcos/server';
import { makeBackup, platformTimestamp } from '../mocks/upsun/factories';
import type { App, ProjectState } from '../mocks/upsun/model';
import { SHOP } from '../mocks/upsun/sample';
import { startUpsunMock } from '../mocks/upsun/server';
import type { SampleCluster } from './sampleCluster';

/** A sample cluster backed by a mock, for a platform that can't run locally. */
export interface MockCluster extends SampleCluster {
  /** Requests and responses that violate the platform's API description, if the mock validates them. */
  violations?: readonly string[];
}

/** The time between the five steps of an Upsun activity, long enough to watch the progress. */
const STEP_MS = 1500;
const DAY = 86_400_000;

/** Starts a DC/OS mock with backups in different states. Its operations take a few seconds. */
export async function startDcosMockCluster(): Promise<MockCluster> {
  const dcos = await startDcosMock({ tryOut: true });
  const { user, password } = dcos.admin;
  return {
    name: 'dcos-mock',
    entry: {
      system: 'dcos',
      address: dcos.address,
      user,
      password: { env: 'DCOS_MOCK_PASSWORD' },
    },
    address: dcos.address,
    env: { DCOS_MOCK_PASSWORD: password },
    stop: () => dcos.close(),
  };
}

/**
 * Starts an Upsun mock with two environments of each type, and backups of each kind.
 *
 * @param step milliseconds between the five steps of an activity
 */
export async function startUpsunMockCluster(step = STEP_MS): Promise<MockCluster> {
  const upsun = await startUpsunMock({ step });
  // `main` already has two manual backups, so the next one replaces the older.
  const schedule = [{ interval: '1d', count: 7 }];
  upsun.project(SHOP).settings.data_retention = {
    production: { max_backups: 20, default_config: { manual_count: 2, schedule } },
  };
  deployShop(upsun.project(SHOP));
  return {
    name: 'upsun-mock',
    entry: {
      system: 'upsun',
      project: SHOP,
      apiAddress: upsun.apiAddress,
      authAddress: upsun.authAddress,
      token: { env: 'UPSUN_MOCK_TOKEN' },
    },
    address: upsun.apiAddress,
    env: { UPSUN_MOCK_TOKEN: upsun.apiToken },
    addHistory: () => {
      schedule.push({ interval: '1w', count: 5 });
      addScheduledBackups(upsun.project(SHOP));
      return Promise.resolve();
    },
    violations: upsun.violations,
    stop: () => upsun.stop(),
  };
}

/** On the platform, each active environment has a deployment. */
function deployShop({ environments, deployments }: ProjectState): void {
  const app: App = {
    name: 'app',
    type: 'php:8.4',
    mounts: { uploads: { source: 'storage', source_path: 'uploads' } },
    relationships: { database: { service: 'db', endpoint: 'postgresql' } },
  };
  const services = { db: { type: 'postgresql:17', configuration: {} } };
  for (const { id } of environments)
    deployments.set(id, { webapps: { app }, workers: {}, services });
}

/** Adds the daily and weekly backups of `main` that come before those of the mock's own sample. */
function addScheduledBackups({ backups }: ProjectState): void {
  const newest = Date.parse(backups[0]?.created_at ?? '');
  // Otherwise the newest backups would expire before older ones.
  for (const backup of backups.filter(({ automated }) => automated))
    backup.expires_at = platformTimestamp(Date.parse(backup.created_at) + 7 * DAY);
  for (const days of [2, 3, 4, 5, 6, 13, 20, 27, 34]) {
    const created = newest - days * DAY;
    backups.push(
      makeBackup({
        environment: 'main',
        created_at: platformTimestamp(created),
        expires_at: platformTimestamp(created + (days < 6 ? 7 : 35) * DAY),
        automated: true,
        safe: false,
        size_of_volumes: 2048,
        size_used: 604 - days * 6,
      }),
    );
  }
}
