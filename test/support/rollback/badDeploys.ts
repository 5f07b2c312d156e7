import { waitFor } from '../../programs/wait';
import type { SeededRandom } from '../random/seededRandom';
import type { NewsSwarm } from './newsSwarm';
import { GOOD_RELEASE, type Release } from './stackFile';

export const FAULTS = [
  'newTag',
  /** The image is built again under its old tag. With `newTag`, only the new tag is pushed. */
  'rebuiltImage',
  'variables',
  'replicas',
  'config',
  'secret',
  'migration',
  'uploads',
  'removedService',
  'addedService',
  'sweeper',
  'movedPort',
  'otherStack',
  /** What the new release does not use is deleted: the old config, secret and image. */
  'cleanUp',
] as const;

export type Fault = (typeof FAULTS)[number];

/** Each can run twice. */
const MIGRATIONS = [
  "UPDATE entries SET content = '', status = 'read' WHERE id % 3 = 0",
  'ALTER TABLE entries DROP COLUMN IF EXISTS author',
  'CREATE TABLE IF NOT EXISTS old_entries AS TABLE entries; DELETE FROM entries WHERE id > 100',
] as const;
const SPOIL_UPLOADS =
  'cd /www/uploads; rm -f 1*.txt; echo spoiled >2.txt; chmod 600 3.txt; mkdir -p new; echo new >new/1.txt';

/** Numbers the deploys, because the content of a config or a secret can't change under its name. */
let deploys = 0;

/** Deploys a release of `news` with these faults, and waits until it runs. `random` decides their details. */
export async function deployBadly(
  swarm: NewsSwarm,
  faults: readonly Fault[],
  random: SeededRandom,
): Promise<Release> {
  const version = `bad${++deploys}`;
  const has = (fault: Fault) => faults.includes(fault);
  const release = chooseRelease(has, version, random);
  const hasNewImage = has('newTag') || has('rebuiltImage');
  if (hasNewImage) await pushNewImage(swarm, release.tag, version);
  // A stack's services are updated in any order, and the port must be free first.
  if (has('movedPort'))
    await swarm.engine.docker('service', 'update', '-d', '--publish-rm', '80', 'news_files');
  await swarm.deploy(release, hasNewImage ? 'always' : 'changed');
  if (has('uploads')) await swarm.exec('news_files', 'sh', '-ec', SPOIL_UPLOADS);
  if (has('sweeper')) {
    const even = 'SELECT count(*) FROM entries WHERE id % 2 = 0';
    const isSwept = async () => (await swarm.sql(even)) === '0' || undefined;
    await waitFor('the sweeper to delete rows', isSwept, { timeoutMs: 60_000 });
  }
  if (has('otherStack')) await swarm.deployOther(`blog_${version}`, version);
  if (has('cleanUp')) await cleanUp(swarm, has);
  return release;
}

function chooseRelease(
  has: (fault: Fault) => boolean,
  version: string,
  random: SeededRandom,
): Release {
  const release = structuredClone(GOOD_RELEASE);
  if (has('newTag')) release.tag = version;
  if (has('variables')) {
    for (const service of ['web', ...random.subset(['db', 'files', 'mailer'] as const)] as const)
      release.variables[service] = { RELEASE: version };
  }
  if (has('replicas')) release.webReplicas = 2;
  if (has('config')) release.configVersion = version;
  if (has('secret')) release.secretVersion = version;
  if (has('migration')) release.migration = random.pick(MIGRATIONS);
  release.hasMailer = !has('removedService');
  release.hasSweeper = has('sweeper');
  if (has('movedPort'))
    release.publisher = release.hasMailer ? random.pick(['mailer', 'edge']) : 'edge';
  release.hasEdge = has('addedService') || release.publisher === 'edge';
  return release;
}

async function pushNewImage(swarm: NewsSwarm, tag: string, version: string): Promise<void> {
  const docker = async (...args: string[]) => (await swarm.engine.docker(...args)).trim();
  const image = await docker('inspect', '-f', '{{.Image}}', await swarm.containerOf('news_web'));
  const container = await docker('create', image);
  await docker('commit', '--change', `LABEL release=${version}`, container, `miniflux:${tag}`);
  await docker('rm', container);
  await swarm.registry.push(swarm.engine, `miniflux:${tag}`);
  await docker('rmi', `miniflux:${tag}`);
}

async function cleanUp({ engine }: NewsSwarm, has: (fault: Fault) => boolean): Promise<void> {
  if (has('config')) await engine.docker('config', 'rm', 'news_page_good');
  if (has('secret')) await engine.docker('secret', 'rm', 'news_token_good');
  await engine.docker('container', 'prune', '--force');
  await engine.docker('image', 'prune', '--all', '--force');
}
