import { poll } from '../../../core/util/poll';
import type { ApiRequest, KubernetesClient } from '../connection/client';
import type { ApiResponse } from '../api/responses';

/** A server whose pod is ready may still wait for its endpoints or its certificate. */
const PATIENCE_MS = 45_000;

export const isWebhookFailure = (message: string): boolean =>
  /failed calling webhook|conversion webhook for .* failed/.test(message);

const deadlines = new WeakMap<KubernetesClient, number>();

/** Makes all writes of this client wait a while for webhooks, because their servers have just started. */
export function expectWebhooks(client: KubernetesClient): void {
  deadlines.set(client, performance.now() + PATIENCE_MS);
}

/** A write that a webhook has stopped has no effect, so it can be repeated. */
export async function sendWrite(
  client: KubernetesClient,
  request: ApiRequest,
): Promise<ApiResponse> {
  const isFinal = ({ status, text }: ApiResponse) =>
    status < 500 || !isWebhookFailure(text) || performance.now() >= (deadlines.get(client) ?? 0);
  return poll(() => client.send(request), { until: isFinal, seconds: Infinity });
}
