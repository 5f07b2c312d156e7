import type { SelectionRule } from '../../../core/model/inventory';
import { listAt, objectAt, textAt, valueAt } from '../../shared/jsonValues';

/** See `Capabilities.selection`. */
export function selectionRulesOf(connection: unknown): SelectionRule[] {
  const exclusion = (...path: string[]) => ({
    field: path.join('.'),
    patterns: listAt(connection, ...path).filter((one) => typeof one === 'string'),
  });
  const secrets = valueAt(connection, 'projectSecrets') === false ? ['*'] : [];
  const withPaths = Object.keys(objectAt(connection, 'excludeInVolumes'));
  const exclusions = [
    exclusion('excludeVolumes'),
    { field: 'excludeInVolumes', patterns: withPaths, isNeutral: true },
    ...withPaths.map((volumes) => ({
      ...exclusion('excludeInVolumes', volumes),
      field: `excludeInVolumes/${volumes}`,
    })),
    exclusion('folders', 'exclude'),
    { field: 'projectSecrets', patterns: secrets },
  ];
  const dumps = listAt(connection, 'dumps').map(
    (dump) => `${textAt(dump, 'service') ?? ''}/${textAt(dump, 'name') ?? 'dump'}`,
  );
  return [
    ...exclusions.filter(({ patterns }) => patterns.length > 0),
    { field: 'dumps', patterns: dumps, isInclude: true },
  ];
}
