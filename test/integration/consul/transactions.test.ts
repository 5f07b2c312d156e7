import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { textAt } from '../../../src/systems/shared/jsonValues';
import { KeySite, numbered } from './keySite';
import { MASTER_TOKEN, requestOk } from './support';

describe('Keys of a Consul backup', function () {
  this.timeout(120_000);
  const NEWS = { 'news/': 'folder', 'news/a': 'one', 'news/deep/b': 'two' };
  let site: KeySite;
  let backup: string;

  before(async () => {
    site = await KeySite.start({ acl: { masterToken: MASTER_TOKEN } });
    await site.put({ ...numbered('few/', 128, 'saved'), ...numbered('many/', 1280, 'saved') });
    await site.put({ ...NEWS, newsletter: 'three' });
    backup = await site.backUp();
  });
  afterEach(() => site.proxy.inject(undefined));
  after(() => site.stop());

  it('take requests for each 64 keys, and no snapshot, for a restore and for going back', async () => {
    const requestsFor = async (folder: string, count: number) => {
      await site.deleteFolder(folder);
      const live = { ...numbered(folder, count / 2, 'live'), [`${folder}newer`]: 'live' };
      await site.put(live);
      const plan = await site.run(`restore ${backup} --only kv/${folder} --dry-run`);
      const restore = await site.run(`restore ${backup} --only kv/${folder} --yes`);
      assert.deepEqual(await site.read(folder), { ...live, ...numbered(folder, count, 'saved') });
      assert.ok(!restore.paths.some((path) => path.startsWith('/v1/snapshot')));
      const goingBack = await site.run(`restore ${restore.safety} --go-back --yes`);
      assert.deepEqual(await site.read(folder), live);
      return [plan, restore, goingBack].map(({ paths }) => paths.length);
    };
    const few = await requestsFor('few/', 128);
    const many = await requestsFor('many/', 1280);
    const [plan, restore = 0, goingBack = 0] = many.map(
      (count, at) => (count - (few[at] ?? 0)) / 18,
    );
    assert.equal(plan, 0);
    // Going back selects keys by their names, so it can't read their folder at once.
    assert.ok(restore <= 3 && goingBack <= 7, `${restore} and ${goingBack} for each 64 keys`);
  });

  it('come back while Consul limits the rate of requests', async () => {
    const limited = await KeySite.start({
      config: { limits: { rpc_rate: 10, rpc_max_burst: 10 } },
    });
    try {
      const values = numbered('app/', 300, 'saved');
      await limited.put(values);
      const saved = await limited.backUp();
      await limited.deleteFolder('app/1');
      await limited.run(`restore ${saved} --only kv/app/ --yes`);
      assert.deepEqual(await limited.read('app/'), values);
    } finally {
      await limited.stop();
    }
  });

  it('are written after the rate limit has refused their transaction', async () => {
    await site.deleteFolder('many/');
    const busy = { kind: 'answer', status: 429, body: 'RPC rate limit exceeded' } as const;
    site.proxy.inject(busy, { when: (_, path) => path === '/v1/txn', times: 3 });
    await site.run(`restore ${backup} --only kv/many/ --no-safety-backup --yes`);
    assert.deepEqual(await site.read('many/'), numbered('many/', 1280, 'saved'));
  });

  it('are not written while a session has locked them, unless the user accepts that', async () => {
    const session = textAt(await requestOk(site.consul, 'PUT', '/v1/session/create', {}), 'ID');
    await site.put({ 'few/1': 'live' });
    await requestOk(site.consul, 'PUT', `/v1/kv/few/0?acquire=${session}`, Buffer.from('leader'));
    const values = async () => Object.values(await site.read('few/')).slice(0, 2);
    const restore = `restore ${backup} --only kv/few/0 --only kv/few/1 --yes`;
    assert.match((await site.run(restore, 4)).printed, /uses it as a lock/);
    assert.deepEqual(await values(), ['leader', 'saved1']);
    await site.run(`${restore} --accept inUse`);
    assert.deepEqual(await values(), ['saved0', 'saved1']);
  });

  it('leave a semaphore to the programs that hold it', async () => {
    const hold = async () => {
      const args = ['lock', '-n', '3', '-pass-stdin', 'sem', 'echo holds; cat'];
      const holder = spawn(site.consul.program, args, {
        env: {
          PATH: process.env['PATH'],
          CONSUL_HTTP_ADDR: site.consul.address,
          CONSUL_HTTP_TOKEN: MASTER_TOKEN,
        },
      });
      await once(holder.stdout, 'data');
      return holder;
    };
    const holders = [await hold()];
    try {
      const earlier = await site.backUp();
      holders.push(await hold());
      const { 'sem/.lock': list } = await site.read('sem/');
      await site.run(`restore ${earlier} --only kv/sem/ --yes`, 3);
      await site.run(`undo ${earlier} now --only kv/sem/ --yes`, 3);
      assert.equal((await site.read('sem/'))['sem/.lock'], list);
    } finally {
      for (const holder of holders) {
        holder.stdin.end();
        await once(holder, 'close');
      }
    }
  });

  describe('under another prefix', () => {
    const COPIES = { 'old/news/': 'folder', 'old/news/a': 'one', 'old/news/deep/b': 'two' };
    const renaming = (name: string) =>
      `restore ${backup} --only kv/news/ --rename kv/news/=${name}`;
    beforeEach(async () => {
      await site.deleteFolder('old/');
      await site.put({ 'news/a': 'live' });
    });

    for (const name of ['old/news/', 'old/news', 'kv/old/news/'])
      it(`are written as "${name}", and going back deletes only them`, async () => {
        const { safety } = await site.run(`${renaming(name)} --yes`);
        assert.deepEqual(await site.read('old/'), COPIES);
        const { printed } = await site.run(`restore ${safety} --go-back --yes`);
        assert.doesNotMatch(printed, /newer than the restore/);
        assert.deepEqual(await site.read('old/'), {});
        assert.deepEqual(await site.read('news/'), { ...NEWS, 'news/a': 'live' });
      });

    it('replace a key there only if the user says so', async () => {
      await site.put({ 'old/news/a': 'theirs' });
      await site.run(`${renaming('old/news/')} --yes`, 4);
      assert.deepEqual(await site.read('old/'), { ...COPIES, 'old/news/a': 'theirs' });
      await site.run(`${renaming('old/news/')} --conflict replace --yes`);
      assert.deepEqual(await site.read('old/'), COPIES);
    });

    it('include a single key, but not two keys under one name', async () => {
      const single = `restore ${backup} --yes --only kv/news/a --rename kv/news/a=old/a`;
      await site.run(`${single} --only kv/newsletter --rename kv/newsletter=old/a`, 3);
      assert.deepEqual(await site.read('old/'), {});
      await site.run(single);
      assert.deepEqual(await site.read('old/'), { 'old/a': 'one' });
    });

    it('are refused if the renamed folder is not selected', async () => {
      const { printed } = await site.run(
        `restore ${backup} --only kv/news/ --rename kv/nwes/=old/ --yes`,
        2,
      );
      assert.match(printed, /does not contain "kv\/nwes"/);
      assert.equal((await site.read('news/'))['news/a'], 'live');
    });
  });

  describe('have a safety backup that', () => {
    const LIVE = { 'news/': 'folder', 'news/a': 'live' };
    let safety: string;
    let file: string;
    beforeEach(async () => {
      await site.deleteFolder('news/');
      await site.put(LIVE);
      ({ safety } = await site.run(`restore ${backup} --only kv/news/ --yes`));
      const folder = join(site.cli.backupFolder, 'prod');
      const names = await readdir(folder);
      const ending = `${safety.slice(-6).toLowerCase()}.safety.objects.jsonl.gz`;
      file = join(folder, names.find((name) => name.endsWith(ending)) ?? assert.fail(ending));
    });

    it('has only what was replaced, and names no key in its manifest', async () => {
      const { printed } = await site.run(`ls ${safety} kv/news/`);
      assert.deepEqual(printed.match(/^kv\S*/gm), ['kv/news/a']);
      assert.equal((await site.run(`cat ${safety} kv/news/a`)).printed.trim(), 'live');
      assert.doesNotMatch(await readFile(`${file}.manifest.json`, 'utf8'), /news/);
      assert.match(gunzipSync(await readFile(file)).toString(), /"Value":"bGl2ZQ=="/);
      await site.run(`verify ${safety}`);
    });

    it('says nothing about other keys in a comparison', async () => {
      const { out } = await site.cli.run(['diff', safety, '--json']);
      assert.deepEqual(out.match(/(?<="path": ?")kv[^"]*/g), ['kv/news/a', 'kv/news/deep/b']);
    });

    it('never replaces the whole cluster, also as a file without its manifest', async () => {
      const copy = join(site.cli.folder, 'copied.snap');
      await writeFile(copy, await readFile(file));
      const { paths } = await site.run(`restore ${copy} --to prod --yes`);
      assert.ok(!paths.some((path) => path.startsWith('/v1/snapshot')));
      assert.deepEqual(await site.read('news'), { ...LIVE, newsletter: 'three' });
      const upload = await site.consul.request('PUT', '/v1/snapshot', {
        body: await readFile(file),
      });
      assert.equal(upload.status, 500);
      assert.deepEqual(await site.read('news'), { ...LIVE, newsletter: 'three' });
    });

    it('is damaged if it ends early, even after a complete gzip member', async () => {
      const bytes = await readFile(file);
      const copy = join(site.cli.folder, 'cut.objects.jsonl.gz');
      for (const length of [bytes.indexOf(Buffer.of(0x1f, 0x8b), 2), bytes.length - 1]) {
        await writeFile(copy, bytes.subarray(0, length));
        const { code, out, err } = await site.cli.run(['restore', copy, '--to', 'prod', '--yes']);
        assert.equal(code, 3, out + err);
        assert.match(out + err, /damaged/);
      }
      assert.deepEqual(await site.read('news/'), NEWS);
    });

    it('needs no permission for snapshots', async () => {
      const Rules = 'key_prefix "news/" { policy = "write" }';
      await requestOk(site.consul, 'PUT', '/v1/acl/policy', { Name: 'news', Rules });
      const token = await requestOk(site.consul, 'PUT', '/v1/acl/token', {
        Policies: [{ Name: 'news' }],
      });
      await site.put({ 'news/a': 'again' });
      const env = { TOKEN: textAt(token, 'SecretID') ?? '' };
      assert.notEqual(
        (await site.run(`restore ${backup} --only kv/news/ --yes`, 0, env)).safety,
        '',
      );
      assert.deepEqual(await site.read('news/'), NEWS);
    });
  });
});
