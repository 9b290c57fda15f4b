-- Lets PostgreSQL 14 or later refuse each write whose transaction has not passed the fence.
-- Run this file in a migration, and add a trigger to each table that only the job writes:
--
--   CREATE TRIGGER fenced BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON invoices
--     EXECUTE FUNCTION bellwether_require_fence('billing');
--
-- The arguments name the jobs that may write. The name of a distribution admits all its items, to
-- any row. A refused write fails with the code 42501. That includes the cascade of a foreign key,
-- but not DDL such as DROP TABLE.
--
-- For a partitioned table, run this instead. Repeat it when you add a partition, or a TRUNCATE of
-- the new one passes:
--
--   CALL bellwether_fence_partitions('invoices', 'billing');
--
-- See docs/guides/fencing.md#the-trigger

-- IF NOT EXISTS looks only in the first schema of the search path.
DO $$ BEGIN
  IF to_regclass('bellwether_fence') IS NULL THEN
    CREATE TABLE IF NOT EXISTS bellwether_fence (name text PRIMARY KEY, term bigint NOT NULL);
  END IF;
END $$;

-- Lists the fences that this transaction has passed. A local setting lasts exactly as long as the
-- lock on the fence's row: until the transaction ends, or returns to an earlier savepoint.
CREATE OR REPLACE FUNCTION bellwether_note_fence() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  passed text[] := NULLIF(current_setting('bellwether.passed', true), '')::text[];
BEGIN
  PERFORM set_config('bellwether.passed', (array_remove(passed, NEW.name) || NEW.name)::text, true);
  RETURN NULL;
END $$;

-- A stale term changes no row, so it does not fire this trigger.
CREATE OR REPLACE TRIGGER bellwether_note_fence AFTER INSERT OR UPDATE ON bellwether_fence
  FOR EACH ROW EXECUTE FUNCTION bellwether_note_fence();

-- Takes the names of the jobs that may write. The items of a job are named JOB/ITEM or JOB#HASH.
CREATE OR REPLACE FUNCTION bellwether_require_fence() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  passed text[] := NULLIF(current_setting('bellwether.passed', true), '')::text[];
BEGIN
  IF TG_NARGS = 0 THEN
    RAISE 'bellwether: the trigger % on % needs the name of a job as its argument', TG_NAME, TG_TABLE_NAME;
  END IF;
  IF NULLIF(current_setting('bellwether.unfenced', true), '')::boolean OR EXISTS (
    SELECT FROM unnest(passed) AS fence, unnest(TG_ARGV) AS job
    WHERE fence = job OR left(fence, length(job) + 1) IN (job || '/', job || '#')
  ) THEN
    RETURN COALESCE(NEW, OLD); -- under FOR EACH ROW, a null would skip the write
  END IF;
  RAISE insufficient_privilege USING
    MESSAGE = format('bellwether: this write to %s has not passed the fence of %s',
      TG_TABLE_NAME, array_to_string(TG_ARGV, ' or ')),
    HINT = 'Write inside fencedTransaction, or after checkFence. In the transaction of a migration, first run SET LOCAL bellwether.unfenced = on.';
END $$;

-- Protects a partitioned table: CALL bellwether_fence_partitions('readings', 'meters').
-- Partitions inherit only row triggers, and TRUNCATE fires none, so each needs its own for that.
CREATE OR REPLACE PROCEDURE bellwether_fence_partitions(parent regclass, VARIADIC jobs text[])
LANGUAGE plpgsql AS $$
DECLARE
  arguments text := (SELECT string_agg(quote_literal(job), ', ') FROM unnest(jobs) AS job);
  part regclass;
BEGIN
  EXECUTE format('CREATE OR REPLACE TRIGGER bellwether_rows BEFORE INSERT OR UPDATE OR DELETE ON %s
    FOR EACH ROW EXECUTE FUNCTION bellwether_require_fence(%s)', parent, arguments);
  FOR part IN SELECT parent UNION SELECT relid FROM pg_partition_tree(parent) LOOP
    EXECUTE format('CREATE OR REPLACE TRIGGER bellwether_truncate BEFORE TRUNCATE ON %s
      EXECUTE FUNCTION bellwether_require_fence(%s)', part, arguments);
  END LOOP;
END $$;
