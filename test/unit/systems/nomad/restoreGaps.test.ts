import assert from 'node:assert/strict';
import type { NomadClient } from '../../../../src/systems/nomad/api/client';
import { jobPlanSchema, unplacedGroups } from '../../../../src/systems/nomad/objects/jobPlan';
import { parseObject } from '../../../../src/systems/nomad/objects/kinds';
import { ObjectWriter } from '../../../../src/systems/nomad/objects/writer';
import { keyringLines } from '../../../../src/systems/nomad/restore/keyringLines';
import { volumeLine } from '../../../../src/systems/nomad/restore/volumeLine';
import { nomadFactsOf } from '../../../../src/systems/nomad/snapshot/facts';

const { signal } = new AbortController();
const clientOf = (response: unknown) =>
  ({
    target: {},
    json: () => Promise.resolve(response),
    text: () => Promise.resolve({ text: '', headers: {} }),
    parse: () => response,
  }) as unknown as NomadClient;

describe('What a Nomad restore does not bring back', () => {
  it('names the servers whose keyring is not checked', async () => {
    const linesOf = (Provider: string, Enabled: boolean, ...servers: string[]) => {
      const config = { Region: 'r', Server: { Enabled }, KEKProviders: [{ Provider, Name: '' }] };
      const facts = nomadFactsOf({ facts: { keyProviders: [Provider] } });
      return keyringLines(clientOf({ member: { Name: 'a' }, config }), facts, servers, signal);
    };
    const [, others] = await linesOf('transit', true, 'a', 'b');
    assert.equal(others?.severity, 'warning');
    assert.match(String(others.detail), /^Not checked: b\./);
    assert.equal((await linesOf('transit', false, 'a'))[0]?.severity, 'warning');
    assert.equal((await linesOf('transit', true, 'a')).length, 1);
    assert.deepEqual(await linesOf('aead', true, 'a', 'b'), []);
  });

  it('names the host volumes that were deleted', async () => {
    const facts = nomadFactsOf({ facts: { hostVolumes: ['1 n/kept', '2 n/gone'] } });
    const line = await volumeLine(clientOf([{ ID: '1' }]), facts, '1.11.3', signal);
    assert.match(line ? String(line.detail) : '', /^2 n\/gone\./);
  });

  it("reports a job without a node as a problem, with Nomad's reason, and its lost claims", async () => {
    const ConstraintFiltered = { 'missing compatible host volumes': 1, '${meta.a} = hush': 1 };
    const FailedTGAllocs = { g: { NodesEvaluated: 2, ConstraintFiltered } };
    const unplaced = unplacedGroups(
      jobPlanSchema.parse({ Diff: { Type: 'None' }, FailedTGAllocs }),
    );
    const TaskGroups = [{ Volumes: { data: { Sticky: true } } }];
    const Job = { ID: 'a', Namespace: 'n', Type: 'service', JobModifyIndex: 1, TaskGroups };
    const job = parseObject('job', Buffer.from(JSON.stringify({ Job }))) ?? assert.fail();
    job.write = () => Promise.resolve(true);
    job.compare = () => Promise.resolve({ index: 2, same: true, differences: [], unplaced });
    const writer = new ObjectWriter({ client: clientOf({}), signal });
    const { problem, warning } = await writer.write('job/n/a', job, 0);
    assert.equal(problem, 'Group "g" has no suitable node: missing compatible host volumes.');
    assert.match(String(warning), /no claim/);
    assert.equal((await writer.write('job/n/a', job, 1)).warning, undefined);
  });
});
