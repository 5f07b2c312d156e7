import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { inspect } from 'node:util';
import { parseSelector, type RestoreChoices } from '../../../src/core/model/model';
import type { RestorePlan, UndoChoices } from '../../../src/core/model/plan';
import { isItemised } from '../../../src/core/ports';
import { nomadCapabilities } from '../../../src/systems/nomad/capabilities';
import { defaultVersion } from '../../programs/hashicorp/version';
import { type RunningNomad, sharedNomad } from '../../programs/nomad/server';
import type { SiteBackup } from '../../support/clusterSite';
import { NomadSite } from './support/nomadSite';
import { purgeJob } from './support/wholeCluster';
import { CHANGED_SINCE_PLAN } from '../../../src/systems/shared/objects/outcomes';
import { itemisedPlan } from '../../support/itemisedPlan';

const SUBMISSION = {
  Format: 'hcl2',
  Source: '# as submitted\njob "web" {}',
  VariableFlags: { password: 'hush-flag a+b/c' },
};
const WEB = 'job/single/web';
const LOGIN = 'variable/single/app/login';
const POLICY = 'policy/single';
/** Before Nomad 1.9, a snapshot lacks the keys of its variables. */
const HAS_KEYS = defaultVersion() === 'newest';
const RESTORABLE = HAS_KEYS ? [POLICY, LOGIN, WEB] : [POLICY, WEB];

describe('Nomad: single objects', function () {
  this.timeout(300_000);
  let nomad: RunningNomad;
  let site: NomadSite;
  let backup: SiteBackup;
  let child: string;
  let accessor: string;

  const urlOf = (path: string, namespace = 'single') =>
    `/v1/${path}${path.includes('?') ? '&' : '?'}namespace=${namespace}`;
  const api = <T = Record<string, unknown>>(
    method: 'GET' | 'PUT' | 'DELETE',
    path: string,
    body?: object,
    namespace?: string,
  ) => nomad.api<T>(method, urlOf(path, namespace), body);
  const exists = async (path: string, namespace?: string) =>
    (await nomad.request('GET', urlOf(path, namespace))).status === 200;
  const purge = (id: string, namespace = 'single') => purgeJob(nomad, id, namespace);
  const groupOf = (Count: number, password: string) => ({
    Name: 'main',
    Count,
    Tasks: [
      {
        Name: 'app',
        Driver: 'exec',
        Config: { command: '/bin/true', args: [password] },
        Env: { PASSWORD: password },
        Templates: [{ EmbeddedTmpl: password, DestPath: 'local/a' }],
      },
    ],
  });
  const addJob = (ID: string, fields: object = {}, namespace?: string) =>
    api(
      'PUT',
      'jobs',
      { Job: { ID, TaskGroups: [groupOf(2, 'hush-old')], ...fields }, Submission: SUBMISSION },
      namespace,
    );
  const setPolicy = (Name: string, policy: string) =>
    api('PUT', `acl/policy/${Name}`, { Name, Rules: `node { policy = "${policy}" }` });
  async function setAll(password: string, count: number, policy: string) {
    const idle = {
      ...groupOf(0, 'idle'),
      Name: 'idle',
      Scaling: { Min: 0, Max: 3, Enabled: false },
    };
    await addJob('web', { TaskGroups: [groupOf(count, password), idle] });
    if (HAS_KEYS || !(await exists('var/app/login')))
      await api('PUT', 'var/app/login', { Items: { password } });
    await setPolicy('single', policy);
  }
  async function readAll() {
    const { TaskGroups } = await api('GET', 'job/web');
    // A scaling policy gets a new ID and target.
    const groups: unknown = JSON.parse(JSON.stringify(TaskGroups), (key, value: unknown) =>
      /^(ID|Target)$|Index$/.test(key) ? undefined : value,
    );
    return [
      groups,
      (await api('GET', 'var/app/login'))['Items'],
      (await api('GET', 'acl/policy/single'))['Rules'],
    ];
  }
  let original: unknown[];

  const choicesOf = (paths: string[]) => ({
    only: paths.flatMap((path) => parseSelector(path) ?? []),
  });
  const plan = (paths: string[], more: RestoreChoices = {}) =>
    site.plan(backup, { ...choicesOf(paths), ...more });
  const actionsOf = ({ changes = [] }: RestorePlan) =>
    changes.map(({ id, action }) => `${action} ${id}`);
  const assertNoSecret = (...values: unknown[]) =>
    assert.doesNotMatch(inspect([values, site.log], { depth: 20 }), /hush/);
  async function restore(planned: RestorePlan) {
    const result = await site.carryOut(backup, planned);
    assert.doesNotMatch(JSON.stringify(result), /differs|not compared|no longer/);
    assertNoSecret(planned, result);
  }
  async function undo(choices: UndoChoices, from = backup.ref, meanwhile?: () => Promise<unknown>) {
    const target = { cluster: site.cluster, from: { source: from } };
    const planned = await site.operations.planUndo(
      { ...target, choices, safetyBackup: true },
      site.context(),
    );
    await meanwhile?.();
    const result = await site.operations.undo({ ...target, plan: planned }, site.context());
    assertNoSecret(planned, result);
    return {
      ...result,
      planned,
      results: result.outcomes.map((one) => `${one.result} ${one.path}`),
    };
  }

  before(async () => {
    nomad = await sharedNomad();
    site = await NomadSite.make(nomad);
    for (const Name of ['single', 'single-gone']) await api('PUT', 'namespace', { Name });
    await setAll('hush-old', 2, 'read');
    original = await readAll();
    await addJob('a/b%c', {}, 'single-gone');
    const group = groupOf(1, 'hook');
    const hook = {
      ...group.Tasks[0],
      Name: 'hook',
      Identities: [{ Name: 'other', Audience: ['a'] }],
      Lifecycle: { Hook: 'prestart' },
      Artifacts: [{ GetterSource: 'local/a' }],
    };
    const Services = [
      {
        Name: 'web',
        Provider: 'nomad',
        PortLabel: 'http',
        Checks: [{ Type: 'tcp', Interval: 1e10, Timeout: 1e9 }],
      },
    ];
    const Networks = [{ DynamicPorts: [{ Label: 'http' }] }];
    await addJob('stopped', {
      Update: { Canary: 1 },
      TaskGroups: [{ ...group, Services, Networks, Tasks: [...group.Tasks, hook] }],
    });
    await api('DELETE', 'job/stopped');
    await addJob('once', { Type: 'batch', TaskGroups: [groupOf(0, 'once')] });
    await nomad.until(
      'the batch job to finish',
      async () => (await api('GET', 'job/once'))['Status'] === 'dead' || undefined,
    );
    await addJob('yearly', { Type: 'batch', Periodic: { SpecType: 'cron', Spec: '0 0 29 2 *' } });
    await addJob('called', { Type: 'batch', ParameterizedJob: {} });
    child = String((await api('PUT', 'job/called/dispatch', {}))['DispatchedJobID']);
    await api('PUT', 'node/pool/single', { Name: 'single' });
    await addJob('pooled', { NodePool: 'single' });
    accessor = String(
      (await api('PUT', 'acl/token', { Name: 'deploy', Type: 'client', Policies: ['single'] }))[
        'AccessorID'
      ],
    );
    backup = await site.backUp();
  });

  after(() => site.remove());

  it('finds nothing to do in an unchanged cluster', async () => {
    const { changes = [] } = await plan(['job/single/', LOGIN, POLICY, 'namespace/single']);
    assert.equal(changes.length, 10);
    assert.deepEqual(
      changes.filter(({ action }) => action !== 'leave').map(({ id }) => id),
      HAS_KEYS ? [] : [LOGIN],
    );
  });

  it('finds no change in what Nomad rewrites when a source or a policy is read', async () => {
    const { manifest } = await site.backUp();
    await api('GET', 'job/web/submission?version=0');
    await setPolicy('single', 'read');
    const { out } = await site.cli.run(['diff', manifest.id]);
    assert.match(out, /the same contents/);
  });

  it('asks for the job of a selected source', async () => {
    const { changes } = await plan(['source/single/web']);
    assert.equal(changes?.[0]?.action, 'cannot');
    assert.match(changes[0].reason ?? '', /Select job\/single\/web/);
  });

  it('lists jobs and variables by their paths, without dispatched jobs', async () => {
    const groups = await site.withDependencies(async ({ adapter }) =>
      nomadCapabilities.contents?.list(adapter.connections, site.context()),
    );
    const states = new Map(
      groups?.flatMap(({ items }) => items).map(({ path, state }) => [path, state]),
    );
    const paths = [LOGIN, 'job/single/stopped', `job/single/${encodeURIComponent(child)}`];
    assert.deepEqual(
      paths.map((path) => states.get(path)),
      ['good', 'idle', undefined],
    );
  });

  it("replaces changed objects, after Nomad's own plan without secrets", async () => {
    await setAll('hush-new', 5, 'write');
    const planned = await plan([...RESTORABLE].reverse());
    assert.deepEqual(
      actionsOf(planned),
      RESTORABLE.map((path) => `update ${path}`),
    );
    const job = planned.changes?.at(-1);
    assert.match(String(job?.differences), /main\.Count: 5 now, 2 in the backup.*Env\[PASSWORD\]/);
    assert.equal(job?.reason, 'Allocations: 2 to place.');
    assert.match(
      planned.items.find(({ code }) => code === 'nomad.notPlaced')?.detail ?? '',
      /"main" has no ready node/,
    );
    await restore(planned);
    assert.deepEqual(await readAll(), original);
  });

  it("finds a change that Nomad's diff ignores", async () => {
    const text = JSON.stringify({ Job: await api('GET', 'job/stopped') });
    await api('PUT', 'jobs', JSON.parse(text.replace('prestart', 'poststop')) as object);
    assert.deepEqual(actionsOf(await plan(['job/single/stopped'])), ['update job/single/stopped']);
  });

  it('overwrites nothing that was changed after the plan, even at the last moment', async () => {
    await setAll('hush-planned', 3, 'write');
    const planned = await plan(RESTORABLE);
    const { content, choices = {} } = planned;
    const { results, later } = await site.withDependencies(async ({ adapter }) => {
      assert.ok(isItemised(adapter, choices));
      const open = () => Promise.resolve(createReadStream(backup.path));
      const request = { content, choices, open, payloads: {} };
      const { apply } = await itemisedPlan(adapter, request, site.context());
      await setAll('hush-later', 4, 'deny');
      return { later: await readAll(), results: await apply() };
    });
    await assert.rejects(restore(planned), { code: 'core.planChanged' });
    assert.deepEqual(
      results.map(({ difference }) => difference),
      Array(RESTORABLE.length).fill(CHANGED_SINCE_PLAN.difference),
    );
    assertNoSecret(results);
    assert.deepEqual(await readAll(), later);
  });

  it('brings purged jobs back with their source, and runs a batch job only if asked', async () => {
    await setAll('hush-old', 2, 'read');
    for (const id of [child, 'web', 'stopped', 'once', 'yearly', 'called', 'pooled'])
      await purge(id);
    await api('DELETE', 'node/pool/single');
    const planned = await plan(['job/single/']);
    const refused = planned.changes?.filter(({ action }) => action === 'cannot');
    assert.match(
      String(refused?.map(({ reason }) => reason)),
      /^This batch job had finished.*nonexistent node pool/,
    );
    await restore(planned);
    assert.deepEqual(await readAll(), original);
    const jobs = await api<{ ID: string; Stop: boolean }[]>('GET', 'jobs');
    assert.deepEqual(
      jobs.map(({ ID, Stop }) => `${ID} ${Stop}`),
      ['called false', 'stopped true', 'web false', 'yearly false'],
    );
    const { Format, Source, VariableFlags } = await api('GET', 'job/web/submission?version=0');
    assert.deepEqual({ Format, Source, VariableFlags }, SUBMISSION);
    const only = ['job/single/once'];
    assert.deepEqual((await undo({ only })).results, []);
    await restore(await plan(only, { accept: ['runsAgain'] }));
    assert.ok(await exists('job/once'));
  });

  it('creates a missing namespace, in a restore and in an undo', async () => {
    const only = ['job/single-gone/'];
    for (const bringBack of [async () => restore(await plan(only)), () => undo({ only })]) {
      await purge('a/b%c', 'single-gone');
      await api('DELETE', 'namespace/single-gone');
      assert.equal((await plan(only, { except: ['namespace/single-gone'] })).possible, false);
      await bringBack();
      assert.ok(await exists('job/a%2Fb%25c', 'single-gone'));
    }
  });

  it('undoes changes and additions, keeps a later change, and can be reverted', async () => {
    await setAll('hush-new', 5, 'write');
    const changed = await readAll();
    await addJob('added');
    await setPolicy('single-added', 'read');
    const setVariable = (path: string, a: string) => api('PUT', `var/${path}`, { Items: { a } });
    for (const path of ['added', 'busy']) await setVariable(path, 'hush-1');
    const only = [WEB, POLICY, 'job/single/added', 'policy/single-added', 'variable/single/'];
    const { results, revert } = await undo({ only }, backup.ref, () =>
      setVariable('busy', 'hush-2'),
    );
    assert.deepEqual(
      results.filter((one) => !one.startsWith('done')),
      HAS_KEYS ? ['conflict variable/single/busy'] : [],
    );
    const existing = () =>
      Promise.all(
        ['job/added', 'var/added', 'acl/policy/single-added', 'var/busy'].map((path) =>
          exists(path),
        ),
      );
    assert.deepEqual(await existing(), [false, !HAS_KEYS, false, true]);
    assert.deepEqual(await readAll(), original);
    assert.ok(revert);
    await undo(
      { only: revert.only, except: revert.except },
      { kind: 'backup', backupFolder: site.cluster.backupFolder, id: revert.from },
    );
    assert.deepEqual(await existing(), [true, true, true, true]);
    assert.deepEqual(await readAll(), changed);
  });

  it('masks -var values that Nomad has changed by reading them', async () => {
    for (const [id, value] of Object.entries({ plus: 'hush a+b', percent: 'hush%' })) {
      await api('PUT', 'jobs', {
        Job: { ID: id, TaskGroups: [groupOf(0, value)] },
        Submission: { ...SUBMISSION, Source: 'driver = "exec"', VariableFlags: { value } },
      });
      for (let read = 0; read < 2; read++) await exists(`job/${id}/submission?version=0`);
      const { manifest } = await site.backUp();
      const { out } = await site.cli.run(['cat', manifest.id, `job/single/${id}`]);
      assert.match(out, /"Driver": "exec"/);
      assertNoSecret(out);
    }
  });

  it('names the capability that the token lacks in the plan', async () => {
    await api('PUT', 'acl/policy/single-read', {
      Name: 'single-read',
      Rules: 'namespace "single" { policy = "read" }',
    });
    const { SecretID } = await api('PUT', 'acl/token', {
      Type: 'client',
      Policies: ['single-read'],
    });
    const reader = await NomadSite.make({ address: nomad.address, token: String(SecretID) });
    await assert.rejects(
      reader.plan(backup, choicesOf([WEB])).finally(() => reader.remove()),
      { code: 'nomad.denied', message: /"submit-job"/ },
    );
  });

  it('names a deleted token, and says that only a whole restore brings its secret back', async () => {
    await api('DELETE', `acl/token/${accessor}`);
    const path = `token/${accessor}`;
    const { out, err } = await site.cli.run(['diff', backup.manifest.id]);
    assert.ok(out.includes(path), out + err);
    const advice = /Only a restore of the whole backup brings a token back with its secret/;
    assert.match((await plan([path])).changes?.[0]?.reason ?? '', advice);
    const { planned } = await undo({ only: [path] });
    assert.match(planned.changes.find((one) => one.path === path)?.reason ?? '', advice);
  });
});
