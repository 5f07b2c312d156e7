import assert from 'node:assert/strict';
import { harmOf } from '../../../../../src/systems/kubernetes/data/helper/admission';
import {
  helperPod,
  type HelperRequest,
} from '../../../../../src/systems/kubernetes/data/helper/helperPod';
import { namesDump } from '../../../../../src/systems/kubernetes/rehearsal/databases';
import { settingsSchema } from '../../../../../src/systems/kubernetes/settings';
import { listAt, objectAt, textAt } from '../../../../../src/systems/shared/jsonValues';

const reader: HelperRequest = {
  namespace: 'shop',
  claim: 'files',
  access: 'read',
  user: { pod: 'web' },
  node: 'one',
};
const writable = { ...reader, isBeforeStop: true };
const podOf = (request: HelperRequest, pod?: object, level?: string) =>
  helperPod(request, settingsSchema.parse({ claims: { pod } }), 'root', level);

describe('A helper pod', () => {
  it('is harmless on a read-only volume, whatever its fsGroup and its node', () => {
    const pod = podOf(reader, { spec: { securityContext: { fsGroup: 1 } } });
    assert.equal(harmOf(pod, reader, new Set()), undefined);
  });

  it("is harmless on a writable volume only without SELinux, or with the level of the claim's pod", () => {
    assert.match(harmOf(podOf(writable), writable, new Set(['other'])) ?? '', /SELinux/);
    assert.equal(harmOf(podOf(writable), writable, new Set(['one'])), undefined);
    const same = { ...writable, user: { pod: 'web', seLinuxOptions: { level: 's0:c1,c2' } } };
    assert.equal(harmOf(podOf(same), same, new Set()), undefined);
    const changed = { spec: { securityContext: { seLinuxOptions: { level: 's0:c3,c4' } } } };
    assert.match(harmOf(podOf(same, changed), same, new Set()) ?? '', /SELinux/);
  });

  it('is not harmless if an added container mounts a writable volume', () => {
    const pod = podOf(writable);
    objectAt(pod, 'spec')['initContainers'] = [{ name: 'chown', volumeMounts: [{ name: 'data' }] }];
    assert.match(harmOf(pod, writable, new Set(['one'])) ?? '', /added container chown/);
  });

  it('may not fill a claim while an added container can write to it', () => {
    const writer = { ...reader, access: 'write' } as const;
    const harmWith = (readOnly: boolean) => {
      const pod = podOf(writer);
      const volumeMounts = [{ name: 'data', readOnly }];
      objectAt(pod, 'spec')['initContainers'] = [{ name: 'logs', volumeMounts }];
      return harmOf(pod, writer, new Set());
    };
    assert.match(harmWith(false) ?? '', /added container logs/);
    assert.equal(harmWith(true), undefined);
  });

  it('gets the level of its namespace if the claim has no pod', () => {
    const pod = podOf({ ...reader, user: undefined }, undefined, 's0:c26,c5');
    assert.equal(textAt(pod, 'spec', 'securityContext', 'seLinuxOptions', 'level'), 's0:c26,c5');
  });

  it('keeps its own label, node and tolerations next to "claims.pod"', () => {
    const pod = podOf(reader, {
      metadata: { labels: { 'cluster-backup/helper': 'none' } },
      spec: { nodeSelector: { pool: 'backup' }, tolerations: [{ key: 'backup' }] },
    });
    assert.equal(textAt(pod, 'metadata', 'labels', 'cluster-backup/helper'), 'read');
    assert.deepEqual(objectAt(pod, 'spec', 'nodeSelector'), {});
    assert.equal(listAt(pod, 'spec', 'tolerations').length, 2);
    assert.throws(() => podOf(reader, { spec: { volumes: [] } }), /needs its own/);
  });

  it('for a database is chosen by the name of its pod or workload', () => {
    const names = (workload: string, ...texts: string[]) =>
      texts.filter((text) => namesDump(text, { namespace: 'shop', workload }));
    assert.deepEqual(names('db-0', 'db-0', 'shop/db', 'db-1', 'other/db-0'), ['db-0', 'shop/db']);
    assert.deepEqual(names('db', 'db-5d9c7b6f48-x2k9z', 'db-admin'), ['db-5d9c7b6f48-x2k9z']);
  });
});
