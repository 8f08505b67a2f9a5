feed_sinks:
  events: {kafka: ["127.0.0.1:9092"]}
