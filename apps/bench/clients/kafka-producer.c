// An idempotent librdkafka producer of keyed messages with the library's default batching, for `dt bench load kafka`.
// Arguments: BROKERS TOPIC IN_FLIGHT VALUE_BYTES WARM_UP_MS MEASURE_MS. The output is described in src/loads/foreign-client.ts.
#include <librdkafka/rdkafka.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define STEP_US 100
#define STEPS 600000

static long counts[STEPS], errors, in_flight;
static int is_measuring;

static intptr_t now_us(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

static void on_delivery(rd_kafka_t *producer, const rd_kafka_message_t *message, void *opaque) {
  intptr_t step = (now_us() - (intptr_t)message->_private) / STEP_US;
  in_flight--;
  if (message->err) {
    errors++;
  } else if (is_measuring) {
    counts[step < STEPS ? step : STEPS - 1]++;
  }
}

int main(int argc, char **argv) {
  char error[512] = "expected six arguments", key[16];
  rd_kafka_t *producer;
  rd_kafka_conf_t *config = rd_kafka_conf_new();
  rd_kafka_conf_set_dr_msg_cb(config, on_delivery);
  if (argc != 7 || rd_kafka_conf_set(config, "bootstrap.servers", argv[1], error, sizeof error) ||
      rd_kafka_conf_set(config, "enable.idempotence", "true", error, sizeof error) ||
      !(producer = rd_kafka_new(RD_KAFKA_PRODUCER, config, error, sizeof error))) {
    fprintf(stderr, "%s\n", error);
    return 2;
  }
  rd_kafka_topic_t *topic = rd_kafka_topic_new(producer, argv[2], NULL);
  long limit = atol(argv[3]), value_bytes = atol(argv[4]), sent = 0;
  char *value = calloc(value_bytes, 1);
  for (is_measuring = 0; is_measuring <= 1; is_measuring++) {
    for (intptr_t end = now_us() + atol(argv[5 + is_measuring]) * 1000; now_us() < end; rd_kafka_poll(producer, 10)) {
      for (; in_flight < limit; in_flight++, sent++) {
        int key_bytes = sprintf(key, "key-%ld", sent % 100000);
        if (rd_kafka_produce(topic, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, value, value_bytes, key, key_bytes, (void *)now_us())) {
          errors += rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL;
          break;
        }
      }
    }
    puts(is_measuring ? "end" : "start");
    fflush(stdout);
  }
  printf("errors %ld\n", errors);
  for (long step = 0; step < STEPS; step++) {
    if (counts[step]) printf("%ld %ld\n", (step + 1) * STEP_US, counts[step]);
  }
  return 0;
}
