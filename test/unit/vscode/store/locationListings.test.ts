import assert from 'node:assert/strict';
import type { OperationsClient } from '../../../../src/runtime/workers/operationsClient';
import { LocationListings } from '../../../../src/vscode/store/locationListings';

describe('The last response of a location', () => {
  it('is not relied on by a verdict that did not depend on the location when it came', async () => {
    const cluster = {
      name: 'prod',
      backupFolder: '/backups',
      policy: { copies: [{ to: '/usb' }] },
    };
    const call = (() => Promise.resolve({ files: [], problems: [] })) as OperationsClient['call'];
    let onResponse = () => {};
    const listings = new LocationListings({ call }, () => Promise.resolve(onResponse()));
    await listings.refresh(cluster);
    assert.equal(listings.areAwaited(cluster, false), false);
    const responded = new Promise<void>((resolve) => (onResponse = resolve));
    assert.equal(listings.areAwaited(cluster, true), true);
    await responded;
    assert.equal(listings.areAwaited(cluster, true), false);
  });
});
