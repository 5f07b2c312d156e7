import { hostname } from 'node:os';
import { join } from 'node:path';
import { isRemote, locationText } from '../core/copies/copyAddress';
import { accessTo } from './access';
import { markProcess } from './processMarks';
import { lineSplitter } from './output';
import type { RepositoryPlace } from './places';
import { runRestic, type ResticRun } from './program';

type Options = Omit<ResticRun, 'args' | 'env'>;

/** A repository with its password, for this machine's restic. */
export class Repository {
  /** @param state the user's state folder, for restic's encrypted cache of a remote repository */
  constructor(
    readonly place: RepositoryPlace,
    readonly password: string,
    private readonly state: string,
  ) {}

  /** As `runRestic`. The purpose is followed by the repository's address. */
  async *stream(args: readonly string[], options: Options): AsyncGenerator<Buffer> {
    const { address } = this.place;
    const access = await accessTo(address);
    const cache = isRemote(address)
      ? [`--cache-dir=${join(this.state, 'restic-cache')}`, '--cleanup-cache']
      : ['--no-cache'];
    let marked: ReturnType<typeof markProcess> | undefined;
    yield* runRestic({
      ...options,
      onStart: (pid) => {
        options.onStart?.(pid);
        if (!args.includes('--no-lock'))
          marked = markProcess(this.place, { host: hostname(), pid, where: 'here' });
      },
      purpose: `${options.purpose} ${locationText(address)}`,
      args: ['--json', ...cache, ...access.args, ...args],
      env: { ...access.env, RESTIC_CACERT: access.caFile, RESTIC_PASSWORD: this.password },
    });
    await (
      await marked
    )?.(options.signal);
  }

  /** Runs a command to its end. */
  async run(
    args: readonly string[],
    options: Options,
    onLine: (line: string) => void = () => undefined,
  ): Promise<void> {
    const read = lineSplitter(onLine);
    for await (const chunk of this.stream(args, options)) read(chunk);
  }
}
