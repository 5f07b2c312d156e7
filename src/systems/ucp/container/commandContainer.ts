import type { Duplex, Readable } from 'node:stream';
import { isAtLeast } from '../../../core/util/versions';
import { callEngine } from '../../docker/engine/callEngine';
import { dockerErrors, isStatus } from '../../docker/engine/errors';
import { readEngineResponse } from '../../docker/engine/responseText';
import type { NodeEngine } from '../../docker/cluster/engines';
import { RUN_LABEL, removeEngineObject } from '../../docker/helperContainers/helperContainers';
import { createdSchema } from '../../docker/engine/apiSchemas';
import { ucpErrors } from '../errors';
import { containerSchema, exitSchema, securitySchema, type InspectedContainer } from '../installed';
import type { UcpVersion } from '../versions';

/** UCP requires this name. It also prevents a second run on the same engine. */
const CONTAINER_NAME = 'ucp';
/** The timeout for requests that must also complete after a cancellation. */
const REQUEST_TIMEOUT_MS = 60_000;
const SOCKET_BIND = '/var/run/docker.sock:/var/run/docker.sock';
/** The first API version that responds to a wait request before the wait is over. */
const EARLY_WAIT_API_VERSION = '1.30';
/** Limits for the response with the exit code. The reader of the container's output limits the time. */
const EXIT_LIMITS = { size: 64 << 10, time: Infinity };

/** The container in which a UCP command runs. */
export class UcpCommandContainer {
  #id: string | undefined;

  constructor(
    private readonly on: NodeEngine,
    private readonly command: UcpCommand,
    private readonly run: string,
  ) {}

  /**
   * @returns false where the name is taken
   * @throws `ucp.imageMissing`, `docker.*`
   */
  async create(): Promise<boolean> {
    const { engine, info } = this.on;
    const { command, args, stdin, binds = [], purpose, version } = this.command;
    const withInput = stdin !== undefined;
    const security = securitySchema.parse(info).SecurityOptions ?? [];
    const isSelinux = security.some((option) => /^(name=)?selinux\b/.test(option));
    try {
      const { Id } = await callEngine(
        engine,
        (docker) =>
          docker.createContainer({
            name: CONTAINER_NAME,
            Image: version.image,
            Cmd: [command, ...args],
            // A tty would change the bytes.
            Tty: false,
            AttachStdin: withInput,
            OpenStdin: withInput,
            StdinOnce: withInput,
            AttachStdout: true,
            AttachStderr: true,
            Labels: { [RUN_LABEL]: this.run },
            HostConfig: {
              Binds: [SOCKET_BIND, ...binds],
              // Its output is the whole backup, and would be written to the manager's disk.
              LogConfig: { Type: 'none', Config: {} },
              ...(isSelinux && { SecurityOpt: ['label=disable'] }),
            },
          }),
        {
          purpose,
          // Not cancellable, because it would then be unknown whether the container exists.
          signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
        },
        createdSchema,
      );
      this.#id = Id;
      return true;
    } catch (error) {
      if (isStatus(error, 409)) return false;
      if (!isStatus(error, 404)) throw error;
      throw ucpErrors.imageMissing({
        message: `The engine on ${this.on.node} has no image ${version.image}, which ${version.title} needs to ${purpose}.`,
        next: `On ${this.on.node}: docker pull ${version.image}; or load it there with docker load.`,
        cause: error,
      });
    }
  }

  /** Attaches to the input and output. Call it before `start`, or the first bytes are lost. */
  attach(signal: AbortSignal): Promise<Duplex> {
    const { stdin, purpose } = this.command;
    const endsInput = stdin !== undefined;
    const query = { stream: true, stdin: endsInput, stdout: true, stderr: true };
    return this.on.engine.attach(this.#path('/attach'), { query, endsInput, purpose, signal });
  }

  /**
   * Starts the container.
   *
   * @returns a promise of its exit code
   */
  async start(signal: AbortSignal): Promise<{ exit: Promise<number> }> {
    const { engine } = this.on;
    const { purpose } = this.command;
    const early = isAtLeast(await engine.apiVersion(signal), EARLY_WAIT_API_VERSION);
    // Wait before starting, so that an immediate exit is not missed.
    const begun = early ? await this.#wait('next-exit', signal) : undefined;
    begun?.exit.catch(() => undefined);
    await callEngine(engine, (docker) => docker.getContainer(this.#id ?? CONTAINER_NAME).start(), {
      purpose,
      signal,
    });
    return begun ?? { exit: this.#wait('not-running', signal).then(({ exit }) => exit) };
  }

  async #wait(condition: string, signal: AbortSignal): Promise<{ exit: Promise<number> }> {
    const { engine, node } = this.on;
    const { body } = await engine.stream(this.#path('/wait'), {
      method: 'POST',
      query: { condition },
      purpose: this.command.purpose,
      signal,
      // No timeout here: the reader of the output detects a stall.
      timeout: Infinity,
      idle: Infinity,
    });
    const read = async (): Promise<number> => {
      const { purpose } = this.command;
      const text = await readEngineResponse(body, { where: engine.where, purpose, ...EXIT_LIMITS });
      const { StatusCode, Error: failure } = parseExit(text, node);
      if (failure?.Message === undefined) return StatusCode;
      throw ucpErrors.failed({
        message: `The engine on ${node} lost the container of ${this.command.version.title}: ${failure.Message}.`,
      });
    };
    return { exit: read() };
  }

  /** Stops and removes the container, even after a cancellation. */
  async remove(): Promise<void> {
    if (this.#id === undefined) return;
    await removeEngineObject(this.on.engine, 'container', this.#id, { force: true, v: true });
  }

  #path(suffix: string): string {
    return `/containers/${this.#id ?? CONTAINER_NAME}${suffix}`;
  }
}

function parseExit(text: string, node: string) {
  try {
    return exitSchema.parse(JSON.parse(text));
  } catch (cause) {
    const message = `The engine on ${node} did not return a valid exit code for a container.`;
    throw dockerErrors.badAnswer({ message, cause });
  }
}

/** Finds the container named `ucp`, if there is one. */
export async function findCommandContainer(
  { engine }: NodeEngine,
  signal: AbortSignal,
): Promise<InspectedContainer | undefined> {
  try {
    const request = { purpose: 'check whether a UCP command is running', signal };
    return await callEngine(
      engine,
      (docker) => docker.getContainer(CONTAINER_NAME).inspect(),
      request,
      containerSchema,
    );
  } catch (error) {
    if (isStatus(error, 404)) return undefined;
    throw error;
  }
}

/** Returns the ID of the Cluster Backup run that a container belongs to. */
export function runIdOf({ Config }: InspectedContainer): string | undefined {
  return Config.Labels?.[RUN_LABEL];
}

/** Describes the container that blocks the name. Never includes its options, which may contain a passphrase. */
export function busyText(node: string, found: InspectedContainer): string {
  const { Config, State, Created } = found;
  const command = /^[a-z][a-z-]{0,30}$/.exec(Config.Cmd?.[0] ?? '')?.[0] ?? 'an unknown command';
  const since = (State.Running === true ? State.StartedAt : Created) ?? 'an unknown time';
  const ownerText =
    runIdOf(found) === undefined
      ? 'It was not started by Cluster Backup.'
      : 'It belongs to another run of Cluster Backup.';
  const state =
    State.Running === true ? 'runs' : `was left behind (${State.Status ?? 'not running'})`;
  return `On ${node} a container "${CONTAINER_NAME}" with ${command} of ${Config.Image ?? 'an unknown image'} ${state} since ${since}, and only one can exist at a time. ${ownerText}`;
}

/** A UCP command that runs in its own container on one manager. */
export interface UcpCommand {
  version: UcpVersion;
  /** `backup`, `restore`, `uninstall-ucp`. */
  command: string;
  /** Its options, without the command. */
  args: readonly string[];
  /** Streamed into its standard input, which ends with it. */
  stdin?: Readable;
  /** Further binds besides the engine's socket: `/var/log:/var/log`. */
  binds?: readonly string[];
  /** Masked in all of UCP's output. */
  secrets: readonly string[];
  /** For messages: "take a backup". */
  purpose: string;
  /** How many seconds the command may produce no output. Default: `timeouts.silence`. */
  silence?: number;
  /** Returns a better error than `ucp.failed` for the reason that UCP gives, if there is one. */
  errorFor?(reason: string): Error | undefined;
}
