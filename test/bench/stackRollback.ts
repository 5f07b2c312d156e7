import assert from 'node:assert/strict';
import { CLI } from '../integration/cli/support/cliWorkspace';
import { run } from '../programs/processes';
import { SeededRandom } from '../support/random/seededRandom';
import { deployBadly, type Fault } from '../support/rollback/badDeploys';
import { NewsSwarm } from '../support/rollback/newsSwarm';
import { recordData, recordServices } from '../support/rollback/records';
import { waitUntilSettled } from '../support/rollback/services';
import { GOOD_RELEASE } from '../support/rollback/stackFile';
import { type BenchRow, measureCommand, type Measured, sideBySide } from './measure';

const TURNS = 3;
const FAULTS: readonly Fault[] = ['newTag', 'config', 'migration', 'uploads', 'sweeper'];

const FUNCTIONS = `cd "$HOME"
docker() { "$DOCKER" "$@"; }
task() { name=$1; shift; docker ps -q -f "label=com.docker.swarm.service.name=news_$name" "$@"; }
db=$(task db)
uploads=$(docker volume inspect -f '{{.Mountpoint}}' news_uploads)
save() {
  docker exec "$db" pg_dump -U postgres -Fc -Z1 news >"$1.dump"
  tar -C "$uploads" -cf - . | gzip -1 >"$1.tgz"
}`;
/** The clients stop first, so that the safety dump has their last writes. The database and the mailer keep running. */
const ROLLBACK = `docker service scale --detach news_web=0 news_files=0 news_sweeper=0
while [ -n "$(task web; task files; task sweeper)" ]; do sleep 0.2; done
save safety
docker exec -i "$db" pg_restore -U postgres -d postgres --clean --create --exit-on-error <good.dump
find "\${uploads:?}" -mindepth 1 -delete
tar -C "$uploads" -xzf good.tgz
docker stack deploy --detach --prune --with-registry-auth -c "$OLD_FILE" news
for client in web files; do
  until [ -n "$(task $client -f health=healthy)" ]; do sleep 0.2; done
done`;

/** Compares the rollback of a stack with a restore by hand and a deploy of the old file. */
export async function bench(): Promise<BenchRow[]> {
  const swarm = await NewsSwarm.start('classic');
  try {
    return await measureRollback(swarm);
  } finally {
    await swarm.stop();
  }
}

async function measureRollback(swarm: NewsSwarm): Promise<BenchRow[]> {
  const { engine, cli } = swarm;
  const env = {
    ...cli.env,
    HOME: cli.folder,
    CLUSTER_BACKUP_CONFIG: cli.config,
    DOCKER: engine.cli,
    DOCKER_HOST: engine.host,
    OLD_FILE: await swarm.writeRelease(GOOD_RELEASE, 'old'),
  };
  const byHand = (script: string) => measureCommand('sh', ['-ec', `${FUNCTIONS}\n${script}`], env);
  const ours = (...args: string[]) =>
    measureCommand(process.execPath, [CLI, '--quiet', ...args], env);
  const readState = async () => {
    const { tables, files } = await recordData(swarm);
    const services = Object.entries(await recordServices(swarm));
    return { tables, files, images: services.map(([, { tasks }]) => tasks[0]?.image) };
  };

  const good = await readState();
  const afterBadDeploy = (rollBack: () => Promise<Measured>) => async () => {
    await deployBadly(swarm, FAULTS, new SeededRandom(1));
    // No command pays for the writes of the one before.
    await run('sync', []);
    const measured = await rollBack();
    await waitUntilSettled(engine);
    assert.deepEqual(await readState(), good);
    return measured;
  };

  await byHand('save good');
  const id = (await ours('backup', 'prod')).out.trim();
  const restore = ['restore', id, '--only', 'stack/news', '--conflict', 'replace', '--yes'];
  const best = await sideBySide(
    afterBadDeploy(() => byHand(ROLLBACK)),
    afterBadDeploy(() => ours(...restore)),
    TURNS,
  );
  return [
    {
      what: 'Roll back a stack, with its safety backup',
      floor: 'pg_restore, tar and docker stack deploy',
      floorValue: best.floor.ms,
      ours: best.ours.ms,
      unit: 'ms',
      atMost: 1.5,
    },
  ];
}
