import assert from 'node:assert/strict';
import type { NomadClient } from '../../../../../src/systems/nomad/api/client';
import { nomadErrors } from '../../../../../src/systems/nomad/errors';
import { ObjectChecks } from '../../../../../src/systems/nomad/objects/checks';
import {
  allocationsText,
  jobPlanSchema,
  unplacedGroups,
} from '../../../../../src/systems/nomad/objects/jobPlan';
import { parseObject } from '../../../../../src/systems/nomad/objects/kinds';
import type { NomadObject } from '../../../../../src/systems/nomad/objects/object';
import { ObjectWriter } from '../../../../../src/systems/nomad/objects/writer';

const VARIABLE = { Namespace: 'default', Path: 'a', ModifyIndex: 7, Items: { key: 'old' } };
const parse = (kind: string, json: object) => parseObject(kind, Buffer.from(JSON.stringify(json)));
const variable = (fields: object = {}) =>
  parse('variable', { ...VARIABLE, ...fields }) ?? assert.fail();

/** A server that always responds with `live`, and fails each other request if there is an error. */
function accessTo(live?: object, error?: Error, text = '') {
  const client = {
    parse: () => jobPlanSchema.parse({ Diff: { Type: 'Added' } }),
    find: () => Promise.resolve(live),
    send: () => (error ? Promise.reject(error) : Promise.resolve({ status: 200, text })),
  };
  return { client: client as unknown as NomadClient, signal: new AbortController().signal };
}

async function refusalOf(object: NomadObject, access = accessTo()) {
  const { cannot, reason = '' } = await new ObjectChecks(access, () => undefined).check(object);
  assert.ok(cannot);
  return reason;
}

describe('Single Nomad objects', () => {
  it('are not written if a name could lead to another endpoint', () => {
    assert.equal(parse('variable', { ...VARIABLE, Path: '../jobs' }), undefined);
    assert.equal(parse('policy', { Name: '../token', ModifyIndex: 1 }), undefined);
  });

  it('are not written without their key, or over a lock', async () => {
    assert.match(await refusalOf(variable({ Items: undefined })), /no key/);
    assert.match(await refusalOf(variable(), accessTo({ ...VARIABLE, Lock: {} })), /locked/);
    assert.ok(variable({ Lock: {} }).deletion.obstacle);
    assert.ok(variable({ Items: undefined }).deletion.obstacle);
  });

  it('have their -var values masked when Nomad quotes them', async () => {
    const Job = { ID: 'web', Namespace: 'default', Type: 'service', JobModifyIndex: 1 };
    const job = parse('job', { Job, Submission: { VariableFlags: { a: 'hush-hush' } } });
    assert.ok(job);
    const access = accessTo(undefined, nomadErrors.serverError({ message: 'Invalid: hush-hush.' }));
    const { message = '' } = await new ObjectWriter(access).write('job', job, 0);
    for (const text of [message, await refusalOf(job, access)])
      assert.match(text, /^Invalid: [^h]/);
  });

  it('report a source that Nomad has dropped', async () => {
    const Job = { ID: 'web', Namespace: 'default', Type: 'service', JobModifyIndex: 1 };
    const job = parse('job', { Job }) ?? assert.fail();
    const Warnings = '* job source size of 2.0 MB exceeds maximum of 1.0 MB and will be discarded';
    await job.write(accessTo(undefined, undefined, JSON.stringify({ Warnings })), 0);
    assert.deepEqual(job.missingParts?.(), ['submitted source']);
  });

  it('are purged only when no evaluation is due', async () => {
    const Job = { ID: 'web', Namespace: 'default', Type: 'service', JobModifyIndex: 1 };
    const job = parse('job', { Job }) ?? assert.fail();
    const later = { Status: 'pending', WaitUntil: '9999-01-01T00:00:00Z' };
    const evaluations = [[{ Status: 'pending' }], [{ Status: 'complete' }, later]];
    const access = accessTo();
    Object.assign(access.client, {
      find: (path: string) =>
        Promise.resolve(path.endsWith('/evaluations') ? evaluations.shift() : Job),
      send: () => Promise.resolve(assert.deepEqual(evaluations, [])),
    });
    assert.equal(await job.delete(access), true);
  });

  it('are not written if an item would be lost', () => {
    assert.equal(parse('variable', { ...VARIABLE, Items: { ['__proto__']: 'a' } }), undefined);
  });

  it('say that a periodic job does not run now, and that a tag is lost', async () => {
    const Job = { ID: 'web', Namespace: 'default', Type: 'batch', JobModifyIndex: 1 };
    const job = parse('job', { Job: { ...Job, Periodic: {}, VersionTag: { Name: 'gold' } } });
    const live = await job?.compare(accessTo(), true);
    assert.match(live?.reason ?? '', /Nothing runs until .* tag is not restored/);
  });

  it('are compared after the write', async () => {
    const writer = new ObjectWriter(accessTo({ ...VARIABLE, Items: { key: 'new' } }));
    const { difference } = await writer.write('a', variable(), 7);
    assert.equal(difference, 'It differs from the backup: key: other value.');
  });

  it('are not sent after the leader is lost', async () => {
    const writer = new ObjectWriter(accessTo(undefined, nomadErrors.noLeader({ message: 'No.' })));
    assert.equal((await writer.write('a', variable(), 7)).result, 'failed');
    assert.equal((await writer.delete('b', variable())).result, 'notReached');
  });

  it("show what Nomad would do with a job's allocations", () => {
    const plan = jobPlanSchema.parse({
      Diff: { Type: 'Edited' },
      Annotations: {
        DesiredTGUpdates: { a: { Stop: 1, Ignore: 9 }, b: { Stop: 2, DestructiveUpdate: 1 } },
      },
      FailedTGAllocs: { b: { NodesEvaluated: 2, DimensionExhausted: { memory: 2 } } },
    });
    assert.equal(allocationsText(plan), 'Allocations: 1 to replace, 3 to stop.');
    assert.deepEqual(unplacedGroups(plan), ['Group "b" lacks resources: memory.']);
  });
});
