import assert from 'node:assert/strict';
import { DatabaseMachine } from '../databases/support/databaseMachine';
import { APP } from '../databases/support/sqlite';
import { REPORTED, startDesktopStandIn } from './support/desktopStandIn';

const SHOP = `services:
  app:
    image: sqlite-app:1
    stop_grace_period: 0s
    volumes: ['./data:/data', '../photos:/photos']
`;

for (const system of ['Windows', 'macOS', 'WSL'] as const) {
  describe(`A stand-in for Docker Desktop on ${system}`, () => {
    let at: DatabaseMachine;
    let desktop: Awaited<ReturnType<typeof startDesktopStandIn>>;
    const reported = (path: string) => REPORTED[system](at.machine.path(path));
    const configure = (...include: string[]) =>
      at.configure({
        host: desktop.host,
        encryption: { passphrase: { env: 'PASSPHRASE' } },
        folders: { include: include.map(reported), exclude: [`${reported('photos')}/cache`] },
      });
    const assertNoAlarm = async () => {
      const { out } = await at.cli.run(['status', '--json']);
      const codes = [...out.matchAll(/"code": ?"(\w+)"/g)].map(([, code]) => code);
      assert.deepEqual([...new Set(codes)], ['imageNotSaved'], out);
    };

    async function startProject() {
      at = await DatabaseMachine.make('sqlite-app:1');
      await at.machine.write({
        'shop/.env': 'A=1\n',
        'shop/data/note': '',
        'photos/a.jpg': 'a',
        'photos/cache/x': 'x',
      });
      await at.machine.sh('chmod 777 shop/data');
      await at.machine.up('shop', SHOP);
      desktop = await startDesktopStandIn(at.machine, system);
    }
    async function removeProject() {
      desktop.stop();
      await at.remove();
    }

    describe('with a new project', () => {
      before(startProject);
      after(removeProject);

      it('gets it back after a loss, with its files, folders and database', async () => {
        await at.exec(APP, 'sqlite3 /data/app.db "CREATE TABLE t AS SELECT 7"');
        await configure('photos');
        const backup = await at.backUp();
        await assertNoAlarm();
        assert.match((await at.cli.run(['manage', 'databases', 'shop'])).out, /SQLite.*app\.db/);
        await at.machine.lose();
        await at.restore(backup);
        assert.equal(
          await at.machine.sh('cat shop/.env shop/compose.yaml; ls photos'),
          `A=1\n${SHOP}a.jpg\n`,
        );
        assert.equal(await at.exec(APP, 'sqlite3 /data/app.db "SELECT * FROM t"'), '7\n');
      });
    });

    // Earlier versions skipped the paths of Windows.
    if (system === 'Windows') return;
    describe('with an earlier backup that has the reported names', () => {
      let earlier: string;
      let later: string;
      const photos = () => `folder/node1${reported('photos')}`;
      const startedAt = () =>
        at.machine.engine.docker('inspect', '-f', '{{.State.StartedAt}}', APP);

      async function assertRestoresPhoto(backup: string, path: string) {
        await at.machine.write({ 'photos/a.jpg': 'changed' });
        await at.restore(backup, '--only', path, '--conflict', 'replace');
        assert.equal(await at.machine.sh('cat photos/a.jpg photos/cache/x'), 'ax');
      }

      before(async () => {
        await startProject();
        const { OperatingSystem } = desktop.info;
        desktop.info.OperatingSystem = 'not recognized, as by earlier versions';
        await configure('photos', 'shop/data');
        earlier = await at.backUp();
        desktop.info.OperatingSystem = OperatingSystem;
        await configure();
        later = await at.backUp();
      });
      after(removeProject);

      it('raises no alarm after the next backup', assertNoAlarm);

      it('restores a folder from the earlier backup, and restarts its container', async () => {
        const started = await startedAt();
        await assertRestoresPhoto(earlier, photos());
        assert.notEqual(await startedAt(), started);
      });

      it('restores a file from the next backup by its reported name', () =>
        assertRestoresPhoto(later, `${photos()}/a.jpg`));

      it('backs up a folder by its reported name, and stores it under its own path', async () => {
        const part = await at.backUp('--only', photos());
        const listing = await at.cli.run(['ls', part, `folder/node1${at.machine.path('photos')}/`]);
        assert.match(listing.out, /a\.jpg/);
      });
    });
  });
}
