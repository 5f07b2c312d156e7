import assert from 'node:assert/strict';
import { archiveWarnings } from '../../../../src/systems/ucp/startBackup';
import { resolveUcpVersion } from '../../../../src/systems/ucp/versions';
import {
  checkUcpArchive,
  listedMembers,
  ucpArchive,
  ucpMembers,
} from '../../../support/snapshots/ucp';
import { tarWith } from '../../../support/snapshots/swarm';

describe('A usable UCP backup', () => {
  const older = resolveUcpVersion('3.1.16');

  it('gets a warning about missing volumes up to version 3.1', async () => {
    const whole = await checkUcpArchive(await ucpArchive('older'));
    assert.deepEqual(archiveWarnings(older, whole.report), []);
    const cut = ucpMembers('older').filter(({ name }) => !/metrics-data/.test(name));
    const warnings = archiveWarnings(older, (await checkUcpArchive(await tarWith(cut))).report);
    assert.equal(warnings.length, 1);
    assert.match(warnings.join(), /lacks ucp-metrics-data,.* 3\.1\.16/);
  });

  it('gets a warning if it has unusually few files', async () => {
    const { report } = await checkUcpArchive(await tarWith(listedMembers().slice(3)));
    assert.match(
      archiveWarnings(resolveUcpVersion('3.4.5'), report).join(),
      /^It has 24 files and folders/,
    );
  });

  it('gets no warning about optional volumes from version 3.2 on', async () => {
    for (const family of ['older', 'current'] as const) {
      const { report } = await checkUcpArchive(await ucpArchive(family));
      assert.deepEqual(archiveWarnings(resolveUcpVersion('3.2.0'), report), []);
    }
  });
});
