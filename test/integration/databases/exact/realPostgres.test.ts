import { realSchemaTrials } from './support/realSchemas';
import { usePostgres } from './support/site';

describe('The databases of applications, in PostgreSQL', () => {
  realSchemaTrials(usePostgres());
});
