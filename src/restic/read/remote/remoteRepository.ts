import { join } from 'node:path';
import { locationText } from '../../../core/copies/copyAddress';
import { throwIfCancelled } from '../../../core/errors';
import { asError } from '../../../core/util/catchErrors';
import type { RepositoryPlace } from '../../places';
import { runRestic } from '../../program';
import { Repository } from '../../repository';
import type { RemoteFile } from './verifiedFiles';

/** A repository in a bucket or on rclone storage. */
export class RemoteRepository extends Repository {
  /** Only for the bucket that helpers write to. They get no keys of a location, and read through this machine. */
  helpersGetKeys = false;

  /** @param hiddenFiles all files of a copy of which a bucket has some only as older versions */
  constructor(
    place: RepositoryPlace,
    password: string,
    private readonly stateFolder: string,
    readonly hiddenFiles?: readonly RemoteFile[],
  ) {
    super(place, password, stateFolder);
  }

  /** The repository as a helper without keys knows it: like a folder, it is at the other end of the tunnel. */
  withoutAddress(): Repository {
    return new Repository({ folder: '', address: '' }, this.password, this.stateFolder);
  }

  /** restic itself reads only current versions, so hidden ones are served to it. */
  override async *stream(...[args, options]: Parameters<Repository['stream']>) {
    if (this.hiddenFiles === undefined) {
      yield* super.stream(args, options);
      return;
    }
    const { VerifiedFiles } = await import('./verifiedFiles');
    const { serveLocally } = await import('./serveFiles');
    const { address } = this.place;
    const stop = new AbortController();
    const signal = AbortSignal.any([options.signal, stop.signal]);
    const files = await VerifiedFiles.open(address, this.hiddenFiles, signal);
    let server: Awaited<ReturnType<typeof serveLocally>> | undefined;
    try {
      server = await serveLocally(files, (error) => stop.abort(error));
      yield* runRestic({
        ...options,
        purpose: `${options.purpose} ${locationText(address)}`,
        args: ['--json', `--cache-dir=${join(this.stateFolder, 'restic-cache')}`, ...args],
        env: { ...server.env, RESTIC_PASSWORD: this.password },
        signal,
      });
    } catch (error) {
      throwIfCancelled(options.signal);
      throw stop.signal.aborted ? asError(stop.signal.reason) : error;
    } finally {
      server?.close();
      files.close();
    }
  }
}
