import { startDcosMock } from '../mocks/dcos/server';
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
  upsun.project(SHOP).settings.data_retention = {
    production: {
      max_backups: 20,
      default_config: { manual_count: 2, schedule: [{ interval: '1d', count: 7 }] },
    },
  };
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
    violations: upsun.violations,
    stop: () => upsun.stop(),
  };
}
