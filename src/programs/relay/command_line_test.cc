#include "programs/relay/command_line.h"

#include <gtest/gtest.h>

namespace banyan::relay {
namespace {

CommandLine parsed(const std::vector<std::string>& arguments) {
  const auto told = parse_command_line(arguments);
  if (told) return *told;
  ADD_FAILURE() << told.error().describe();
  return {};
}

std::string refusal(const std::vector<std::string>& arguments) {
  const auto told = parse_command_line(arguments);
  return told ? "none" : std::string(told.error().text());
}

TEST(RelayCommandLine, a_file_has_its_position_beside_it) {
  EXPECT_EQ(parsed({"redis://a", "/x/f"}).position_file, "/x/f.position");
  EXPECT_EQ(parsed({"redis://a", "/x/f", "--position", "p"}).position_file, "p");
  EXPECT_EQ(parsed({"redis://a", "-"}).position_file, "");
}

TEST(RelayCommandLine, source_and_target_may_be_options) {
  const CommandLine told = parsed({"--target", "f", "--source", "redis://a"});
  EXPECT_EQ(told.source.origins[0].servers[0].host, "a");
  EXPECT_EQ(told.file, "f");
  EXPECT_EQ(parsed({"--source", "redis://a", "f"}).file, "f");
}

TEST(RelayCommandLine, kafka_has_brokers_and_a_topic) {
  const CommandLine told = parsed({"redis://a", "kafka://b1,b2:9093/t", "--position", "p"});
  EXPECT_EQ(told.kafka.brokers, "b1,b2:9093");
  EXPECT_EQ(told.kafka.topic, "t");
  EXPECT_EQ(refusal({"redis://a", "kafka://b1", "--position", "p"}), "kafka://b1 lacks a topic");
  EXPECT_EQ(refusal({"redis://a", "kafka://b1/t"}), "Kafka needs a --position FILE");
}

TEST(RelayCommandLine, another_redis_gets_commands) {
  EXPECT_TRUE(parsed({"redis://a", "f", "--values"}).gives_values);
  EXPECT_EQ(refusal({"redis://a", "redis://b", "--values"}),
            "--values is for files, pipes and Kafka");
}

TEST(RelayCommandLine, wrong_words_are_named) {
  EXPECT_EQ(refusal({"redis://a"}), "expected a source, and a target for its changes");
  EXPECT_EQ(refusal({"redis://a", "f", "g"}), "unknown argument 'g'");
  EXPECT_EQ(refusal({"redis://a", "f", "--database", "x"}), "--database x: expected a number");
  EXPECT_EQ(refusal({"redis+cluster://a", "f"}),
            "redis+cluster://a: a relay follows one primary; start one for each of the cluster's");
}

}  // namespace
}  // namespace banyan::relay
