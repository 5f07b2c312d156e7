import { stripVTControlCharacters } from 'node:util';
import * as z from 'zod';
import { previousValuesVariable, secretVariable } from '../../../core/config/secrets';
import { defined } from '../../../core/util/defined';
import { maskText } from '../../../core/masking/mask';
import { MASK, redact } from '../../../core/util/redact';
import { parseJson } from '../../../core/util/parseJson';
import { runProgram } from '../../../host/programs/runProgram';
import type { Environment, HttpSettings } from '../../shared/http/settings';
import { kubeconfigErrors } from './errors';
import { type ClusterSettings, optionalText, type PluginSettings } from './kubeconfigFile';

// The protocol follows k8s.io/client-go, plugin/pkg/client/auth/exec/exec.go.

const GROUP = 'client.authentication.k8s.io';
export const MAX_PLUGIN_BYTES = 1024 ** 2;
const MAX_MESSAGE_LENGTH = 400;

export interface LoginContext {
  cluster: ClusterSettings;
  settings: HttpSettings;
  env: Environment;
  timeoutMs: number;
  signal: AbortSignal;
}

const statusSchema = z
  .object({
    token: optionalText,
    clientCertificateData: optionalText,
    clientKeyData: optionalText,
    expirationTimestamp: z.iso.datetime({ offset: true }).nullish(),
  })
  .refine(({ token, clientCertificateData: cert, clientKeyData: key }) =>
    cert === undefined ? token !== undefined && key === undefined : key !== undefined,
  );
const outputSchema = z.object({ apiVersion: z.string(), status: statusSchema });

type Failure = (reason: string, next?: string) => Error;

/**
 * Runs a credential plugin without input. Its output is never part of an error.
 *
 * @throws `kubeconfig.pluginFailed`, `kubeconfig.unsupportedLogin`, `kubeconfig.invalid`, `core.cancelled`
 */
export async function runPlugin(
  plugin: PluginSettings,
  context: LoginContext,
): Promise<z.infer<typeof statusSchema>> {
  const { command = '', apiVersion = '' } = plugin;
  const subject = `The credential plugin "${command}" for ${context.settings.where}`;
  if (command === '' || ![`${GROUP}/v1`, `${GROUP}/v1beta1`].includes(apiVersion)) {
    throw kubeconfigErrors.invalid({
      message: `${subject} needs a \`command\`, and the \`apiVersion\` ${GROUP}/v1 or v1beta1.`,
    });
  }
  if (plugin.interactiveMode === 'Always')
    throw kubeconfigErrors.unsupportedLogin({ message: `${subject} needs input from a terminal.` });

  const failure: Failure = (reason, next) =>
    kubeconfigErrors.pluginFailed({ message: `${subject} ${reason}.`, ...defined({ next }) });
  const text = await readOutput(plugin, context, failure);
  const output = parseJson(text, outputSchema);
  if (output === undefined)
    throw failure(
      'did not print an ExecCredential with a token, or with a certificate and its key',
    );
  if (output.apiVersion !== apiVersion) throw failure(`uses another apiVersion than ${apiVersion}`);
  return output.status;
}

async function readOutput(
  plugin: PluginSettings,
  context: LoginContext,
  failure: Failure,
): Promise<string> {
  const { signal, timeoutMs } = context;
  const env = environmentFor(plugin, context);
  const options = { env, signal, timeoutMs, maxOutputMiB: MAX_PLUGIN_BYTES / 1024 ** 2 };
  const result = await runProgram(plugin.command ?? '', plugin.args ?? [], options);
  if (result.failure === undefined) return result.stdout;
  if (!result.hasStarted) {
    const hint = oneLine(plugin.installHint ?? '').slice(0, MAX_MESSAGE_LENGTH);
    throw failure(
      result.failure,
      `Install the program, or write its full path into \`command\` in the kubeconfig.${hint && ` ${hint}.`}`,
    );
  }
  const messages = oneLine(maskSecrets(result.stderr, plugin, env)).slice(-MAX_MESSAGE_LENGTH);
  throw failure(messages === '' ? result.failure : `${result.failure}: ${messages}`);
}

/** Leaves out the stored secrets of all clusters, and the variables with this cluster's passphrases. */
export function withoutSecrets(env: Environment, secrets: readonly string[]): Environment {
  const variables = Object.entries(env);
  const own = variables.flatMap(([name, value]) =>
    secrets.some((secret) => secret.trim() === value?.trim())
      ? [name, previousValuesVariable(name)]
      : [],
  );
  return Object.fromEntries(
    variables.filter(([name]) => !own.includes(name) && !name.startsWith(secretVariable(''))),
  );
}

function environmentFor(plugin: PluginSettings, context: LoginContext): Environment {
  const spec = {
    interactive: false,
    ...(plugin.provideClusterInfo === true && { cluster: clusterInfo(context) }),
  };
  return {
    ...context.env,
    ...Object.fromEntries((plugin.env ?? []).map(({ name, value = '' }) => [name, value])),
    KUBERNETES_EXEC_INFO: JSON.stringify({
      kind: 'ExecCredential',
      apiVersion: plugin.apiVersion,
      spec,
    }),
  };
}

function clusterInfo({ cluster, settings }: LoginContext): object {
  const ca = settings.tls?.ca?.[0];
  return {
    server: cluster.server,
    'tls-server-name': cluster['tls-server-name'],
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'] ?? undefined,
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    'proxy-url': cluster['proxy-url'],
    'disable-compression': cluster['disable-compression'] ?? undefined,
    config: cluster.extensions?.find(({ name }) => name === `${GROUP}/exec`)?.extension ?? null,
  };
}

/** Masks the values of variables and options that are named like secrets, and all words that are as long as tokens. */
function maskSecrets(text: string, { args }: PluginSettings, env: Environment): string {
  const options = (args ?? []).flatMap((argument, index, all) => {
    const [, name, value = all[index + 1]] = /^(-[^=]+)(?:=(.*))?$/s.exec(argument) ?? [];
    return name === undefined ? [] : [[name, value] as const];
  });
  const secrets = [...Object.entries(env), ...options].flatMap(([name, value = '']) =>
    /secret|token|pass|key|credential/i.test(name) ? value : [],
  );
  return maskText(redact(text, secrets).replace(/[\w+/=-]{32,}[\w+/=.-]*/g, MASK));
}

function oneLine(text: string): string {
  return stripVTControlCharacters(text).replace(/\s+/g, ' ').trim().replace(/\.$/, '');
}
