import assert from 'node:assert/strict';
import { describeGaps } from '../../../../../src/systems/kubernetes/archive/gaps';
import {
  assertMountable,
  wantsData,
} from '../../../../../src/systems/kubernetes/data/chosenClaims';

const claim = (metadata: object = {}, spec: object = {}) => ({
  metadata: { namespace: 'shop', name: 'db', ...metadata },
  spec: { volumeName: 'disk', ...spec },
});
const annotated = (value: string) => claim({ annotations: { 'cluster-backup.data': value } });

describe('The choice of claims', () => {
  it('follows "exclude", then the annotation, then "include"', () => {
    const chosen = (claims: object) =>
      [claim(), annotated('True'), annotated('false')].map((one) => wantsData({ claims }, one));
    assert.deepEqual(chosen({}), [true, true, false]);
    assert.deepEqual(chosen({ include: ['shop/*'] }), [true, true, false]);
    assert.deepEqual(chosen({ include: ['shop/d'] }), [false, true, false]);
    assert.deepEqual(chosen({ include: ['*'], exclude: ['*/db'] }), [false, false, false]);
  });

  it('leaves out unbound and ephemeral claims, but not those of a StatefulSet', () => {
    const ownedBy = (kind: string) => claim({ ownerReferences: [{ kind, controller: true }] });
    assert.equal(wantsData({}, claim({}, { volumeName: '' })), false);
    assert.equal(wantsData({}, ownedBy('Pod')), false);
    assert.equal(wantsData({}, ownedBy('StatefulSet')), true);
  });

  it('refuses ReadWriteOncePod only in use, and a claim that is being deleted', () => {
    const single = claim({}, { accessModes: ['ReadWriteOncePod'] });
    assertMountable(single, false);
    assert.throws(() => assertMountable(single, true), /Only one pod/);
    const deleted = claim({ deletionTimestamp: '2026-01-01T00:00:00Z' });
    assert.throws(() => assertMountable(deleted, true), /being deleted/);
  });

  it('is kept by the remedy that excludes a claim', () => {
    const gap = { reason: 'claimData', resource: '', namespace: 'shop', name: 'db' } as const;
    const [item] = describeGaps([gap], { resources: [] }, 'prod', {
      claims: { include: ['shop/*'] },
    });
    assert.match(item?.next ?? '', /"include": \["shop\/\*"\], "exclude": \["shop\/db"\]/);
  });
});
