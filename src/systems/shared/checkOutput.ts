import { maskText } from '../../core/masking/mask';
import { redact } from '../../core/util/redact';

const MAX_LENGTH = 300;
const SECRET_VARIABLE = /^\w*(?:pass|pwd|secret|token|key|auth|url|uri|dsn)\w*=(.+)/is;

/** Returns the end of a health check's output as one line, without secrets. @param variables as `NAME=value` */
export function checkOutput(output: string, variables: readonly string[]): string {
  const secrets = variables.flatMap((variable) => SECRET_VARIABLE.exec(variable)?.[1] ?? []);
  const masked = maskText(redact(output, secrets));
  return masked.replace(/\s+/g, ' ').trim().slice(-MAX_LENGTH);
}
