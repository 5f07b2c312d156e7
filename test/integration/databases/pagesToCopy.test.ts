import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { type RunningMinio, startMinio } from '../../programs/storage/minio';
import { ADMIN_KEYS } from '../../programs/storage/s3Server';
import { type ComposeShop, queryShop, startComposeShop } from '../../support/machines/composeShop';
import { printedIn } from '../../support/printedCommands';
import type { Answer } from '../cli/support/onTerminal';
import { PageReader, blocksOf } from '../cli/support/pageReader';

const SECRETS = '.config/cluster-backup/secrets';
const CONFIGURATION = '.config/cluster-backup/cluster-backup.jsonc';
const CONFIRM: Answer = [/to confirm: /, 'shop'];
const TYPED_PASSPHRASE = 'plum cactus violin orbit ladder';
const KEYS: Answer[] = [
  [/Access key ID for .*: /, ADMIN_KEYS.id],
  [/Secret access key: /, ADMIN_KEYS.secret],
];
const setupAnswers = (passphrase: string): Answer[] => [
  [/Passphrase for .*: /, passphrase],
  [/again: /, passphrase],
  [/AWS_ACCESS_KEY_ID.*: /, ADMIN_KEYS.id],
  [/AWS_SECRET_ACCESS_KEY.*: /, ADMIN_KEYS.secret],
];
const lastLine = (text: string) => text.trimEnd().split('\n').at(-1) ?? '';
const ORDERS = 'SELECT count(*) FROM orders';

describe('The README and the pages to copy from, with their commands as printed', function () {
  this.timeout(600_000);
  const stops: (() => Promise<void>)[] = [];
  let top: string;
  let shop: ComposeShop;
  let s3: RunningMinio;
  let values: Record<string, string>;
  let passphrase: string;

  /** Stands in for `/var/run/docker.sock`, which is the same path on both machines. */
  const socket = () => join(top, 'docker.sock');
  async function readerAt(name: string, engine: RunningEngine): Promise<PageReader> {
    const reader = new PageReader(join(top, name), { DOCKER_HOST: engine.host });
    await reader.install({ docker: engine.cli });
    await reader.type(`ln -sf ${engine.socket} ${socket()}`);
    return reader;
  }
  const readmeBucket = () => `s3://${s3.bucket}/readme?endpoint=${s3.endpoint}`;
  const copies = async () =>
    (await s3.mc('find', `minio/${s3.bucket}`, '--name', '*.tar*.gpg')).split('\n').filter(Boolean);

  before(async () => {
    const folder = await temporaryFolder('pages');
    top = folder.path;
    s3 = await startMinio();
    stops.push(s3.stop, folder.remove);
    shop = await startComposeShop(noLog, (stop) => stops.unshift(stop));
    values = {
      '?region=eu-central-1': `?endpoint=${s3.endpoint}`,
      '=KEY_ID': `=${ADMIN_KEYS.id}`,
      '=SECRET_KEY': `=${ADMIN_KEYS.secret}`,
    };
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  it('lead from a Compose project to a proven backup in a bucket, and restore it', async () => {
    const own = { ...values, '/var/run/docker.sock': socket() };
    const blocks = await blocksOf('docs/compose-to-bucket.md', own);
    const [secrets = '', first = '', setup = '', proof = '', restore = '', ...more] = blocks('sh');
    assert.deepEqual(more, []);
    const load = first.slice(0, first.indexOf('\n') + 1);
    const reader = await readerAt('old', shop.engine);

    await reader.type(secrets);
    const stored = await readFile(join(reader.home, SECRETS), 'utf8');
    passphrase = stored.slice(stored.indexOf('=') + 1).trim();
    await reader.append(SECRETS, blocks('ini').join(''));
    await reader.append(CONFIGURATION, blocks('jsonc').join(''));
    await reader.type(first);
    assert.equal((await copies()).length, 1);

    // Cron needs the bucket's keys for the copy, and the passphrase for the backup.
    await reader.type(load + setup);
    assert.equal(await reader.runCron(), '');
    assert.equal((await copies()).length, 2);

    const proven = await reader.type(load + proof);
    assert.match(proven, /intact[^]*2 tables, 1,002 rows[^]*\bRestorable/);

    const only = `${load}cluster-backup restore shop --dry-run --only`;
    const refused = await reader.type(`${only} ${shop.folder}`, [], 2);
    const [, meant = ''] = /Did you mean\s+("folder\/\S+")\?/.exec(refused) ?? assert.fail(refused);
    assert.match(await reader.type(`${only} ${meant}`), /Restore plan: shop/);

    await queryShop(shop.engine, 'DELETE FROM orders');
    await reader.type(load + restore, [CONFIRM]);
    assert.equal(await queryShop(shop.engine, ORDERS), '1000');
  });

  it('protect a Compose project with the questions of init', async () => {
    const reader = await readerAt('asked', shop.engine);
    const before = (await copies()).length;
    printedIn('docs/compose-to-bucket.md', 'cluster-backup init');
    const asked = await reader.type(printedIn('README.md', 'cluster-backup init'), [
      [/Select a cluster.*: /, ''],
      [/Name for the cluster.*: /, 'shop'],
      [/Encrypt them.*: /, ''],
      [/every night.*: /, ''],
      [/Location for copies.*: /, readmeBucket()],
      [/Access key ID for .*: /, ADMIN_KEYS.id],
      [/Secret access key: /, 'a wrong key'],
      ...KEYS,
      [/now\?.*: /, ''],
      [/Passphrase for .*: /, TYPED_PASSPHRASE],
      [/again: /, TYPED_PASSPHRASE],
      [/Backed up "shop"[^]*was copied to[^]*Start the schedule.*: /, ''],
    ]);
    assert.doesNotMatch(asked, /Nothing runs/);
    assert.equal((await copies()).length, before + 2);
    assert.equal(await reader.runCron(), '');
    for (const secret of [TYPED_PASSPHRASE, ADMIN_KEYS.secret]) assert.ok(!asked.includes(secret));
    const status = await reader.type(`${lastLine(asked)}\ncluster-backup status`);
    assert.doesNotMatch(status, /Nothing runs|not known/);
    assert.match(await reader.type('cat $(find ~ -name "*.once")'), /"everyMinutes":15/);
    const withPassphrase = `CLUSTER_BACKUP_SECRET_SHOP_PASSPHRASE='${TYPED_PASSPHRASE}'`;
    assert.match(await reader.type(`${withPassphrase} cluster-backup ls shop dump/`), /db/);
  });

  it('lead from only the bucket to running data on an empty machine', async () => {
    const engine = await shop.startMachine();
    await shop.engine.stopDaemon();
    for (const lost of [shop.folder, join(top, 'old')]) await rm(lost, { recursive: true });
    // The address has the endpoint, but not the folder: both clusters' locations are further down.
    const own = { '/clusters?region=eu-central-1': `?endpoint=${s3.endpoint}` };
    const blocks = await blocksOf('docs/only-the-bucket.md', own);
    const reader = await readerAt('new', engine);
    const before = (await copies()).length;

    const shown = await reader.type(blocks('sh').join(''), [
      ...KEYS,
      [/1 {2}s3:\S+\/clusters\?endpoint=[^]*Select a location.*: /, ''],
      [/Passphrase of .*: /, passphrase],
      [/Connect as the lost machine did\?/, ''],
      [/Add "shop" to/, ''],
      [/Show the plan.*: /, ''],
      [/Restore the project to .*: /, '~/moved'],
      CONFIRM,
      [/Start the schedule.*\[no\]: /, ''],
      [/Passphrase for .*: /, passphrase],
      [/again: /, 'a typo'],
      ...setupAnswers(passphrase),
    ]);
    assert.doesNotMatch(shown, /has no backups/);
    assert.match(shown, /Up .*shop-web-1[^]*\bRestorable/);
    assert.equal(await queryShop(engine, ORDERS), '1000');
    assert.ok(existsSync(join(reader.home, 'moved/.env')));
    assert.ok((await copies()).length > before);
    assert.equal(await reader.runCron(), '');
  });

  it('recover from only the bucket, with a typed passphrase', async () => {
    const engine = await shop.startMachine();
    const reader = await readerAt('bare', engine);
    const init = printedIn(
      'README.md',
      'cluster-backup init --from "s3://BUCKET/PREFIX?endpoint=https://HOST"',
      {
        's3://BUCKET/PREFIX?endpoint=https://HOST': readmeBucket(),
      },
    );
    // On real machines, the stored path leads to the new engine.
    await reader.type(`ln -sf ${engine.socket} ${shop.engine.socket}`);
    const added = await reader.type(init, [
      ...KEYS,
      [/Passphrase of .*: /, TYPED_PASSPHRASE],
      [/Connect as the lost machine did\?/, ''],
      [/Rehearse a restore every week.*: /, ''],
      [/Add "shop" to/, ''],
      [/Show the plan.*: /, 'no'],
    ]);
    assert.match(added, /restore shop[^]*Nothing runs the schedule[^]*agent setup \| sh/);
    const configuration = await readFile(join(reader.home, CONFIGURATION), 'utf8');
    assert.match(configuration, /^ +"rehearse"/m);
    await reader.type('cluster-backup restore shop', [
      ...KEYS,
      [/Passphrase .*: /, TYPED_PASSPHRASE],
      [/Restore the project to .*: /, ''],
      CONFIRM,
    ]);
    assert.equal(await queryShop(engine, ORDERS), '1000');
    const keys = `AWS_ACCESS_KEY_ID=${ADMIN_KEYS.id} AWS_SECRET_ACCESS_KEY=${ADMIN_KEYS.secret}`;
    const status = await reader.type(`${keys} cluster-backup status`, [], 4);
    assert.match(status, /Nothing runs the schedules/);
    assert.doesNotMatch(status, /off since/);
  });

  it('start the schedule after a recovery, without asking for the secrets again', async () => {
    const engine = await shop.startMachine();
    const reader = await readerAt('again', engine);
    await reader.type(`ln -sf ${engine.socket} ${shop.engine.socket}`);
    const shown = await reader.type(`cluster-backup init --from "${readmeBucket()}"`, [
      ...KEYS,
      [/Passphrase of .*: /, TYPED_PASSPHRASE],
      [/Connect as the lost machine did\?/, ''],
      [/Rehearse a restore every week.*: /, 'no'],
      [/Add "shop" to/, ''],
      [/Show the plan.*: /, ''],
      [/Restore the project to .*: /, '~/moved'],
      CONFIRM,
      [/Start the schedule.*: /, 'yes'],
    ]);
    assert.doesNotMatch(shown, /Nothing runs/);
    const status = await reader.type(`${lastLine(shown)}\ncluster-backup status`);
    assert.match(status, /^Restorable/m);
  });
});
