import { startDcosMock } from '../../mocks/dcos/server';
import type { DcosMock } from '../../mocks/dcos/contract';
import { nanosecondTimestamp } from '../../mocks/dcos/apiSchemas';

const HOUR = 3_600_000;

/** Starts a DC/OS mock with TLS and with backups in different states, for tests of the editor. */
export async function startDcosWithBackups(): Promise<DcosMock> {
  const dcos = await startDcosMock({
    tls: true,
    away: { requests: 2, milliseconds: 0, service: true },
    restores: 'array',
  });
  const ago = (hours: number) => nanosecondTimestamp(new Date(Date.now() - hours * HOUR), 197_172);
  const marathon = (status: string, more = {}) => ({ marathon: { status, ...more } });
  dcos.addBackup('before-upgrade', { timestamp: ago(15 * 24) });
  dcos.addBackup('weekly', {
    timestamp: ago(9 * 24),
    restores: {
      timestamp: ago(8 * 24),
      status: 'STATUS_READY',
      component_status: marathon('STATUS_READY'),
    },
  });
  dcos.addBackup('nightly', {
    timestamp: ago(5),
    status: 'STATUS_ERROR',
    component_status: marathon('STATUS_ERROR', { error: 'no space left on device' }),
  });
  return dcos;
}
