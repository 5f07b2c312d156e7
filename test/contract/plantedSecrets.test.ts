import assert from 'node:assert/strict';
import { shownVersionOf, textOf } from '../../src/core/contents/changeTexts';
import { shareContents } from '../../src/core/contents/share';
import { describeValue, valueObject } from '../../src/core/contents/storedValue';
import type { Contents } from '../../src/core/ports';
import { searchGuarded } from '../../src/core/search/guardedSearch';
import { searchContents } from '../../src/core/search/search';
import { searchFiles } from '../../src/core/search/searchFiles';
import { encodeText } from '../../src/core/util/textEncoding';
import { exportText } from '../../src/systems/dcos/marathon/tree';
import { loadDecoder } from '../../src/systems/etcd/snapshot/objects';
import { formatById } from '../../src/systems/formats';
import { differencesOf } from '../../src/systems/kubernetes/cluster/differences';
import { RecordType } from '../../src/systems/nomad/snapshot/recordTypes';
import { kubernetesArchive, objectOf } from '../support/kubernetes/archives';
import { HARMLESS, PLANTED } from '../support/plantedSecrets';
import { snapOf } from '../support/snapshots/archives';
import { nomadSnapshot } from '../support/snapshots/nomad';
import { memoryReader } from '../support/snapshots/reading';
import { kv, node, stateBin } from '../support/snapshots/records';
import { CREATED, swarmArchive, tarWith } from '../support/snapshots/swarm';
import { ucpMembers } from '../support/snapshots/ucp';
import { upsunExport } from '../support/snapshots/upsun';
import { coreContext } from '../unit/core/mocks';

/** What a user has stored: texts, an environment and arguments. */
interface Stored {
  texts: readonly string[];
  env: Record<string, string>;
  args: string[];
}

const WITH_SECRETS: Stored = {
  texts: PLANTED.map((text) => text.replace(/[«»]/g, '')),
  env: { MYSQL_PWD: 'hush', STRIPE_API_KEY: 'hush', DATABASE_URL: 'pg://app:hush@visible/shop' },
  args: ['visible', '--requirepass', 'hush', '--password=hush'],
};
const WITHOUT_SECRETS: Stored = {
  texts: HARMLESS,
  env: { MODE: 'fast', DB_PASSWORD_FILE: '/run/secrets/db', DATABASE_URL: 'pg://visible/shop' },
  args: ['visible', '--port', '1'],
};

const files = (folder: string, { texts }: Stored) =>
  [...texts, 'visible'].map((content, at) => ({ name: `${folder}${at}`, content }));
const byNumber = (texts: readonly string[]) => Object.fromEntries(texts.entries());

/** By format. Docker, Compose and Swarm share theirs, and Vault's has no readable objects. */
const BACKUPS: Record<string, (stored: Stored) => Promise<Buffer>> = {
  consul: ({ texts, env, args }) =>
    snapOf(
      stateBin([
        ...texts.map((text, at) => kv(`app/${at}`, text)),
        node('n1', { Service: { ID: 'web', Service: 'web', Meta: env, Tags: args } }),
      ]),
    ),
  nomad({ texts, env, args }) {
    const Templates = texts.map((EmbeddedTmpl) => ({ EmbeddedTmpl }));
    // A task's `Env` is masked as a whole.
    const job = { ID: 'a', TaskGroups: [{ Tasks: [{ Meta: env, Config: { args }, Templates }] }] };
    const Source = JSON.stringify({ Job: job }, null, 2);
    return nomadSnapshot([
      { type: RecordType.Job, value: { ...job, Namespace: 'n', Version: 1 } },
      { type: RecordType.JobSubmission, value: { JobID: 'a', Namespace: 'n', Version: 1, Source } },
    ]);
  },
  async swarm(stored) {
    const Env = Object.entries(stored.env).map((variable) => variable.join('='));
    const Spec = { Name: 'web', TaskTemplate: { ContainerSpec: { Env, Args: stored.args } } };
    const configs = stored.texts.map((text, at) => ({
      kind: 'config' as const,
      name: `c${at}`,
      value: { Spec: { Name: `c${at}`, Data: btoa(text) } },
    }));
    return swarmArchive({
      definitions: [{ kind: 'service', name: 'web', value: { Spec } }, ...configs],
      volumes: [{ node: 'node1', name: 'data', tar: await tarWith(files('', stored)) }],
    });
  },
  kubernetes({ texts, env, args }) {
    const variables = Object.entries(env).map(([name, value]) => ({ name, value }));
    return kubernetesArchive([
      objectOf('Pod', 'shop/web', { spec: { containers: [{ env: variables, args }] } }),
      objectOf('ConfigMap', 'shop/files', { data: byNumber(texts) }),
    ]);
  },
  marathon({ texts, env, args }) {
    const apps = [{ id: '/web', env, args, labels: byNumber(texts) }];
    return Promise.resolve(Buffer.from(exportText({ id: '/', apps }, { takenAt: CREATED })));
  },
  upsun: async (stored) => upsunExport({ tar: await tarWith(files('', stored)) }),
  ucp: (stored) => tarWith([...ucpMembers(), ...files('ucp-kv/', stored)]),
};

async function open(id: string, stored: Stored): Promise<Contents> {
  const bytes = await BACKUPS[id]?.(stored);
  assert.ok(bytes);
  const reader = memoryReader(await formatById(id), bytes, true);
  await reader.push(bytes);
  await reader.finish();
  return reader.contents();
}

async function printAll(contents: Contents, secrets: boolean) {
  return (await shareContents(contents, '', { limit: Infinity, secrets }, coreContext())).objects;
}

async function found(contents: Contents, secrets: boolean): Promise<string[]> {
  const context = coreContext();
  const query = { limit: Infinity, secrets };
  const inObjects = await searchContents(contents, 'hush', query, context.signal);
  const inFiles = await searchFiles(contents, 'hush', query, context);
  return [...inObjects.found, ...inFiles.found].map(({ path }) => path);
}

describe('A planted secret', () => {
  for (const id of Object.keys(BACKUPS)) {
    it(`is not printed, compared, found or confirmed, unless it is asked for: ${id}`, async () => {
      const contents = await open(id, WITH_SECRETS);
      const printed = JSON.stringify(await printAll(contents, false));
      assert.doesNotMatch(printed, /hush/);
      assert.match(printed, /visible/);
      assert.deepEqual(await found(contents, false), []);
      const paths = await found(contents, true);
      assert.notDeepEqual(paths, []);
      for await (const object of contents.walk()) {
        if (!paths.includes(object.path)) continue;
        assert.doesNotMatch(textOf(await shownVersionOf(object)), /hush/);
        assert.equal(await searchGuarded(object, 'hush'), 'masked', object.path);
        assert.equal(await searchGuarded(object, 'wrong'), 'masked', object.path);
      }
      const exact = JSON.stringify(await printAll(contents, true));
      assert.ok(exact.split('hush').length > PLANTED.length && !exact.includes('********'));
    });

    it(`is not seen where there is none: ${id}`, async () => {
      const objects = await printAll(await open(id, WITHOUT_SECRETS), false);
      // The samples of Upsun and UCP have secrets of their own.
      const masked = objects.filter(({ masked, path }) => masked && !/KEY$|key\.pem$/.test(path));
      assert.deepEqual(masked, []);
    });
  }

  it('is masked in a key in UTF-16, unless it is asked for', async () => {
    const encoded = (text: string) => encodeText({ text, mark: 'utf-16le' });
    for (const [path, text, shown] of [
      ['kv/app/ini', 'PASSWORD=hush\r\n', encoded('PASSWORD=********\r\n')],
      ['kv/app/key', 'hushA1b2C3d4E5f6G7h8', Buffer.from('********')],
    ] as const) {
      const value = encoded(text);
      const object = valueObject(describeValue({ path, kind: 'key', value }), () => value, {});
      assert.deepEqual((await object.content(false)).bytes, shown);
      assert.deepEqual((await object.content(true)).bytes, value);
      assert.equal(await searchGuarded(object, 'hush'), 'masked');
    }
  });

  it('is masked in a key of etcd', async () => {
    const decode = await loadDecoder({});
    for (const text of WITH_SECRETS.texts) {
      const value = Buffer.from(text);
      const key = { key: Buffer.from('/a'), value, createRevision: 1, modRevision: 1, lease: 0n };
      const object = valueObject(describeValue(decode(key)), () => value, {});
      assert.doesNotMatch(textOf(await shownVersionOf(object)), /hush/);
      assert.equal(await searchGuarded(object, 'hush'), 'masked');
    }
  });

  it('is not in the differences of a plan for Kubernetes, which name its field', () => {
    const ref = { resource: 'configmaps', namespace: 'shop', name: 'a' };
    const holding = (a: string) => ({
      ...objectOf('ConfigMap', 'shop/a'),
      metadata: ref,
      data: { a },
    });
    for (const text of WITH_SECRETS.texts) {
      for (const live of ['', text.replace('hush', 'hush2')]) {
        const lines = differencesOf(ref, holding(live), holding(text)).join();
        assert.match(lines, /^data\.a/);
        assert.doesNotMatch(lines, /hush/);
      }
    }
  });
});
