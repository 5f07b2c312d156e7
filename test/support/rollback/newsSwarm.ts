import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CliWorkspace } from '../../integration/cli/support/cliWorkspace';
import { loadDatabaseImages } from '../../programs/databases/images';
import { minifluxImageFile } from '../../programs/databases/miniflux';
import { type ImageStore, type RunningEngine, startEngine } from '../../programs/docker/engine';
import { execIn } from '../../programs/docker/exec';
import { type RunningRegistry, startRegistry } from '../../programs/docker/registry';
import { noLog } from '../../programs/log';
import { listServices, listTasks, runningTasksOf, waitUntilSettled } from './services';
import {
  GOOD_RELEASE,
  otherStackFile,
  type Release,
  sourceFiles,
  type StackFile,
  stackFile,
} from './stackFile';

/** Its name begins like that of the stack that is rolled back. */
export const BYSTANDER = 'news_archive';
export const ENTRIES = 10_000;

const ROWS = `
INSERT INTO feeds (user_id, category_id, title, feed_url, site_url)
  SELECT user_id, id, 'Feed ' || n, 'https://feeds.test/' || n, 'https://feeds.test'
  FROM categories, generate_series(1, 20) n;
INSERT INTO entries (user_id, feed_id, hash, published_at, changed_at, title, url, author, content)
  SELECT user_id, id, md5(id || '-' || n), now(), now(), 'Entry ' || n, feed_url || '/' || n, 'Ann',
    repeat(md5(id || '-' || n), 20)
  FROM feeds, generate_series(1, ${ENTRIES / 20}) n`;
const UPLOADS = 'for n in $(seq 100); do seq $n 3000 >/www/uploads/$n.txt; done';

/** A swarm of one node with the stack `news` and a bystander. Their images are in a registry with a login. */
export class NewsSwarm {
  /** Has the swarm as `prod`, with encryption, and the user's Docker login. */
  readonly cli: CliWorkspace;

  private constructor(
    readonly engine: RunningEngine,
    readonly registry: RunningRegistry,
  ) {
    this.cli = new CliWorkspace(join(engine.folder, 'operator'), {
      DOCKER_CONFIG: registry.logins,
      CLUSTER_BACKUP_SECRET_BACKUPS: 'a long made-up passphrase',
    });
  }

  static async start(imageStore: ImageStore): Promise<NewsSwarm> {
    const registry = await startRegistry(noLog, { needsLogin: true });
    let engine: RunningEngine | undefined;
    try {
      // Older command lines can't deploy a job with a stack.
      engine = await startEngine({
        hostname: 'node1',
        release: 'newest',
        imageStore,
        args: registry.trusted,
      });
      const swarm = new NewsSwarm(engine, registry);
      await swarm.fill();
      return swarm;
    } catch (error) {
      await engine?.stop();
      await registry.stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    await this.engine.stop();
    await this.registry.stop();
  }

  /** Deploys the database first, because Swarm would revert a client whose update meets a restart of the database. */
  async deploy(release: Release, resolveImage: 'always' | 'changed' = 'changed'): Promise<void> {
    await this.deployOnly(['db'], release);
    const file = await this.writeRelease(release);
    await this.deployFile('news', file, '--prune', `--resolve-image=${resolveImage}`);
  }

  /** Writes a release's files into a folder. @returns path of the stack's file */
  writeRelease(release: Release, folder = 'news'): Promise<string> {
    return this.writeStack(folder, stackFile(release, this.registry.address), sourceFiles(release));
  }

  /** Deploys or updates another stack, and adds a file to its volume. */
  async deployOther(stack: string, edition: string): Promise<void> {
    const file = await this.writeStack(stack, otherStackFile(this.registry.address, edition));
    await this.deployFile(stack, file);
    await this.exec(`${stack}_web`, 'sh', '-c', `echo ${edition} >/pages/${edition}`);
  }

  /** Runs a command in a task of the service. */
  async exec(service: string, ...command: string[]): Promise<string> {
    return execIn(this.engine, await this.containerOf(service), ...command);
  }

  async containerOf(name: string): Promise<string> {
    const service = (await listServices(this.engine)).find(({ Spec }) => Spec.Name === name);
    assert.ok(service, `${name} exists`);
    const [task] = runningTasksOf(service, await listTasks(this.engine));
    return task?.Status.ContainerStatus?.ContainerID ?? assert.fail(`${name} has no running task`);
  }

  async sql(text: string): Promise<string> {
    return (await this.exec('news_db', 'psql', '-XAtqU', 'postgres', '-c', text, 'news')).trim();
  }

  private async fill(): Promise<void> {
    const { engine, registry } = this;
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    await loadDatabaseImages(engine, 'postgres:17');
    await engine.docker('load', '--input', await minifluxImageFile());
    await engine.importBusybox('shell:1');
    const images = ['postgres:17', 'miniflux:stable', 'shell:1'];
    for (const image of images) await registry.push(engine, image);
    await engine.docker('rmi', ...images);

    await this.deployOnly(['db'], GOOD_RELEASE);
    await this.deployOnly(['migrate'], GOOD_RELEASE);
    await this.deployOnly(['web', 'files', 'mailer'], GOOD_RELEASE);
    await Promise.all([
      this.sql(ROWS),
      this.exec('news_files', 'sh', '-c', UPLOADS),
      this.deployOther(BYSTANDER, 'first'),
    ]);
    const encryption = { passphrase: { secret: 'backups' } };
    await this.cli.configure({ prod: { system: 'swarm', host: engine.host, encryption } });
  }

  private async deployOnly(names: readonly string[], release: Release): Promise<void> {
    const whole = stackFile(release, this.registry.address);
    const chosen = Object.entries(whole.services).filter(([name]) => names.includes(name));
    const part = { ...whole, services: Object.fromEntries(chosen) };
    await this.deployFile('news', await this.writeStack('news', part, sourceFiles(release)));
  }

  private async writeStack(
    name: string,
    stack: StackFile,
    sources: Record<string, string> = {},
  ): Promise<string> {
    const folder = join(this.engine.folder, 'stacks', name);
    await mkdir(folder, { recursive: true });
    // JSON is YAML, too.
    const files = { ...sources, 'stack.yaml': JSON.stringify(stack) };
    for (const [file, text] of Object.entries(files)) await writeFile(join(folder, file), text);
    return join(folder, 'stack.yaml');
  }

  private async deployFile(stack: string, file: string, ...options: string[]): Promise<void> {
    const deploy = ['stack', 'deploy', '--detach', '--with-registry-auth', '-c', file];
    await this.engine.docker('--config', this.registry.logins, ...deploy, ...options, stack);
    await waitUntilSettled(this.engine);
  }
}
