import assert from 'node:assert/strict';
import { LocationListings } from '../../../../src/runtime/watch/locationListings';

describe('The last response of a location', () => {
  it('is not relied on by a verdict that did not depend on the location when it came', async () => {
    const cluster = {
      name: 'prod',
      backupFolder: '/backups',
      policy: { copies: [{ to: '/usb' }] },
    };
    const list = () => Promise.resolve({ files: [], problems: [] });
    let onResponse = () => {};
    const listings = new LocationListings(list, () => Promise.resolve(onResponse()));
    await listings.refresh(cluster);
    assert.equal(listings.areAwaited(cluster, false), false);
    const responded = new Promise<void>((resolve) => (onResponse = resolve));
    assert.equal(listings.areAwaited(cluster, true), true);
    await responded;
    assert.equal(listings.areAwaited(cluster, true), false);
  });
});
