import assert from 'node:assert/strict';
import { dataLines } from '../../../../../src/core/operations/replace/dataLines';
import {
  replaceData,
  type ReplaceRequest,
} from '../../../../../src/core/operations/replace/replaceData';
import {
  listMarked,
  resumeRestores,
} from '../../../../../src/core/operations/replace/resumeRestores';
import type {
  DataSite,
  Place,
  PlaceAccess,
  ClusterDependencies,
} from '../../../../../src/core/ports';
import { restoreRecordSchema, type PlaceUser } from '../../../../../src/core/model/restoreRecord';
import { assertFails, coreContext } from '../../mocks';
import { MemoryCluster } from './memoryCluster';
import { mockRecords } from '../../../../support/mockRecords';

const A = 'volume/a';
const B = 'volume/b';
const IDLE: PlaceAccess = {
  look: () => Promise.resolve('empty'),
  runningUsers: () => Promise.resolve([]),
};

const whole = (id: string): Place => ({ id, change: id, savedAs: id, isReplaced: true });
const part = (...paths: string[]): Place => ({ id: A, paths, savedAs: A, isReplaced: true });
const userOf = (id: string, ...places: string[]): PlaceUser => ({
  id,
  name: id,
  places,
  state: {},
});

interface Options extends Partial<ReplaceRequest<void>> {
  failsAt?: string;
  access?: Partial<PlaceAccess>;
}

describe('Replacing data', () => {
  const context = coreContext();
  let cluster: MemoryCluster;
  let site: DataSite;
  let deps: ClusterDependencies;
  let events: string[];

  beforeEach(() => {
    cluster = new MemoryCluster();
    events = [];
    const note = (verb: string, users: readonly PlaceUser[]) =>
      Promise.resolve(void events.push(...users.map(({ id }) => `${verb} ${id}`)));
    site = {
      ...cluster.site((_, effect) => Promise.resolve(effect())),
      hold: (users) => note('hold', users),
      release: (users) => note('release', users).then(() => new Map<string, string>()),
    };
    const backupFolder = { list: () => Promise.resolve([]), records: mockRecords() };
    deps = { name: 'prod', adapter: { site }, backupFolder } as unknown as ClusterDependencies;
  });

  const records = () => [...cluster.records.values()].map((one) => restoreRecordSchema.parse(one));
  const unfinished = async () => (await listMarked(deps, context))[0] ?? assert.fail('No record.');

  function replace(places: Place[], { failsAt, access, ...given }: Options = {}): Promise<void> {
    const request: ReplaceRequest<void> = {
      cluster: 'prod',
      places,
      users: [userOf('app', A, B)],
      records: records(),
      objects: [],
      finish: { backup: 'source', choices: {} },
      save: async (standstill) => {
        await standstill?.begin();
        return 'safety';
      },
      keepBackups: () => Promise.resolve(),
      async write(replacement) {
        for (const { id } of places) {
          const write = await replacement.begin(id, { ...IDLE, ...access });
          events.push(`write ${id}`);
          if (id === failsAt) throw new Error('Broken');
          await write.complete();
        }
      },
      ...given,
    };
    return replaceData(site, request, context);
  }

  it('starts a server again if only one of its databases is half restored', async () => {
    const database = { ...part('/postgres/reports'), letsUsersRun: true };
    await assert.rejects(replace([database], { failsAt: A }), /Half restored/);
    assert.equal(events.at(-1), 'release app');
    assert.deepEqual((await unfinished()).halfRestored, [A]);
  });

  it('ends the mark of a load when all places of its program are replaced', async () => {
    const load = { ...whole('dump/db'), letsUsersRun: true, live: { storedIn: [A, B] } };
    await assert.rejects(replace([load], { users: [], failsAt: load.id }), /Half restored/);
    await replace([whole(A)]);
    assert.deepEqual((await unfinished()).halfRestored, [load.id]);
    await replace([whole(A), whole(B)]);
    assert.deepEqual(records(), []);
  });

  it('starts an independent application whose data is complete, and finishes without it', async () => {
    const users = [userOf('one', A), userOf('two', B)];
    await assert.rejects(
      replace([whole(A), whole(B)], { users, failsAt: B }),
      /Half restored: volume\/b\. Kept stopped: two\./,
    );
    assert.equal(events.at(-1), 'release one');
    assert.deepEqual((await unfinished()).finish[0]?.choices.except, [A]);
  });

  it('keeps a mark until all of its paths are written', async () => {
    await assert.rejects(replace([part('db/main')], { failsAt: A }));
    await assertFails(replace([part('d', 'db/main2')]), 'core.restoreUnfinished');
    assert.ok(!events.includes('release app'));
    await replace([part('db')]);
    assert.deepEqual([events.at(-1), records()], ['release app', []]);
  });

  it('finishes each place once if two restores were interrupted', async () => {
    await assert.rejects(replace([whole(A), whole(B)], { failsAt: A }));
    await assert.rejects(
      replace([whole(B)], { failsAt: B, finish: { backup: 'other', choices: {} } }),
    );
    const ways = (await unfinished()).finish.map(({ backup, choices }) => [backup, choices.except]);
    assert.deepEqual(ways, [
      ['source', [B]],
      ['other', []],
    ]);
  });

  it('finishes a place that has gone back without the rest of its group', async () => {
    await assert.rejects(
      replace([whole(A), { id: B, change: B, isReplaced: false }], { failsAt: B }),
    );
    await assertFails(
      replace([whole(A)], { finish: (await unfinished()).back[0] }),
      'core.restoreUnfinished',
    );
    assert.deepEqual((await unfinished()).finish[0]?.choices.except, []);
  });

  it('leaves a restore of another machine alone, until the user says that it has ended', async () => {
    await assert.rejects(replace([whole(A)], { failsAt: A }));
    for (const one of records())
      cluster.records.set(one.id, { ...one, marks: [], hasEnded: false });
    const plan = {
      items: [],
      changes: [],
      data: { places: [whole(A)], users: [], records: records() },
    };
    const [line] = await dataLines(deps, plan, { choices: {}, content: {} });
    assert.deepEqual([line?.code, line?.severity], ['core.otherRestore', 'blocker']);
    assert.deepEqual(await resumeRestores(deps, site, context), []);
    await resumeRestores(deps, site, context, true);
    assert.deepEqual([events.at(-1), records()], ['release app', []]);
  });

  it('leaves it to the user to accept that the restore of another machine has ended', async () => {
    await assert.rejects(replace([whole(A)], { failsAt: A }));
    for (const one of records()) cluster.records.set(one.id, { ...one, hasEnded: false });
    const { finish, back } = await unfinished();
    assert.deepEqual(
      [...finish, ...back].map(({ choices }) => choices.accept),
      [undefined, undefined],
    );
  });

  it('stops and writes nothing if no record can be stored', async () => {
    site.records.save = () => Promise.reject(new Error('Forbidden'));
    await assert.rejects(replace([whole(A)]), /Forbidden/);
    await assert.rejects(replace([whole(A)], { users: [] }), /Forbidden/);
    assert.deepEqual(events, []);
  });

  it('tries again to start a program that did not start', async () => {
    const working = { ...site };
    site.release = () => Promise.resolve(new Map([['app', 'Its port is in use.']]));
    await assertFails(replace([whole(A)]), 'core.restoreUnfinished', /port is in use/);
    await resumeRestores(deps, working, context);
    assert.deepEqual([events.at(-1), await site.runs.interrupted()], ['release app', []]);
  });

  it('keeps a place that has got files since the plan, or may have', async () => {
    for (const found of ['hasData', { because: 'it is locked' }] as const) {
      const access = { look: () => Promise.resolve(found) };
      await assertFails(replace([{ id: A, isReplaced: false }], { access }), 'core.placeHasFiles');
      assert.deepEqual(events.splice(0), ['hold app', 'release app']);
    }
  });

  describe('with a place that the plan could not look at', () => {
    const unseen: Place = { id: B, change: B, isReplaced: false, isUnseen: true };
    const finding = (found: 'missing' | 'empty' | 'hasData') => ({
      look: () => Promise.resolve(found),
    });
    const replacedByFinishing = async () => (await unfinished()).finish[0]?.choices.conflicts;

    it('neither calls it half restored nor replaces it before it was seen', async () => {
      const options = { access: finding('missing'), failsAt: B };
      await assert.rejects(replace([whole(A), unseen], options), /Not started: volume\/b/);
      const { halfRestored, stopped } = await unfinished();
      assert.deepEqual([halfRestored, stopped], [[A], ['app']]);
      assert.deepEqual(await replacedByFinishing(), { [A]: 'replace' });
    });

    it('replaces it when finishing, once it was found empty', async () => {
      await assert.rejects(replace([whole(A), unseen], { access: finding('empty'), failsAt: B }));
      assert.deepEqual((await unfinished()).halfRestored, [A, B]);
      assert.deepEqual(await replacedByFinishing(), { [A]: 'replace', [B]: 'replace' });
    });

    it('releases its users when it turns out to have files', async () => {
      await assert.rejects(replace([unseen], { access: finding('missing'), failsAt: B }));
      await assertFails(replace([unseen], { access: finding('hasData') }), 'core.placeHasFiles');
      assert.deepEqual([events.at(-1), records()], ['release app', []]);
    });

    it('still replaces it if an earlier restore has written to it', async () => {
      await assert.rejects(replace([whole(B)], { failsAt: B }));
      await assert.rejects(replace([unseen], { access: finding('hasData') }), /Half restored/);
      assert.deepEqual(await replacedByFinishing(), { [B]: 'replace' });
    });
  });

  it('keeps the mark of a place that a program began to use while it was written', async () => {
    const runningUsers = () => Promise.resolve(events.includes(`write ${A}`) ? ['cron'] : []);
    await assertFails(replace([whole(A)], { access: { runningUsers } }), 'core.placeInUse');
    assert.deepEqual((await unfinished()).halfRestored, [A]);
  });

  it('writes nothing after a safety backup that did not wait for the stop', async () => {
    await assert.rejects(
      replace([whole(A)], { save: () => Promise.resolve('early') }),
      /did not wait/,
    );
    assert.deepEqual(events, []);
  });
});
