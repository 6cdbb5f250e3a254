#include "programs/dashboard/core/program_output.h"

#include <gtest/gtest.h>

#include "programs/dashboard/core/offers.h"

namespace banyan::dashboard {
namespace {

TEST(ProgramOutput, a_restore_overwrites_only_if_its_preview_has_found_keys) {
  const RestoreRequest request{{"restore"}, "here", "", true};
  const auto plan_for = [&](const std::string& members) {
    return *plan_restore(request,
                         {.output = R"({"time":"T",)" + members + "}", .end = ProgramEnd{}});
  };
  const Plan harmless = plan_for(R"("exact":true,"existing":0)");
  EXPECT_FALSE(harmless.loss);
  EXPECT_EQ(harmless.commands().at(0), "restore --keep-existing --until T");
  const Plan overwriting = plan_for(R"("exact":false,"existing":7)");
  EXPECT_EQ(overwriting.loss.value_or(Destruction{}).count, 7);
  EXPECT_EQ(overwriting.commands().at(0), "restore --replace");
  EXPECT_FALSE(plan_restore(request, {.output = "{", .end = ProgramEnd{}}));
}

TEST(ProgramOutput, the_progress_of_a_restore_is_its_last_complete_line) {
  const Plan plan{.program = "restore"};
  ProgramReport report{.errors = "banyan-restore: restoring: 40 %, about 5 s left\nbanyan-re"};
  EXPECT_EQ(look_at_program(plan, report, false),
            (Progress{.text = "Restoring: 40 %, about 5 s left.", .percent = 40}));
  report.errors += "store: the disk is full\n";
  report.end = ProgramEnd{.exit_code = 1};
  EXPECT_TRUE(look_at_program(plan, report, false).text.starts_with("The disk is full. The keys"));
  EXPECT_EQ(look_at_program(plan, report, true).state, Progress::State::cancelled);
  report.end = ProgramEnd{};  // the cancellation has come too late
  EXPECT_EQ(look_at_program(plan, report, true).state, Progress::State::done);
}

TEST(ProgramOutput, the_text_of_a_restore_does_not_show_keys) {
  const ProgramReport report{.errors = "banyan-restore: RESTORE \"user:ann\": OOM no room\n",
                             .end = ProgramEnd{.exit_code = 1}};
  const Progress failed = look_at_program({.program = "restore"}, report, false);
  EXPECT_TRUE(failed.text.starts_with("RESTORE (name hidden): OOM no room.")) << failed.text;
  EXPECT_TRUE(failed.output.at(0).contains("user:ann"));
}

TEST(ProgramOutput, the_text_of_a_rollout_does_not_show_settings) {
  const Plan plan{.program = "apply"};
  ProgramReport report{.output = "Plan:\n  Set tls-key-file-pass to \"secret\".\n"};
  EXPECT_EQ(look_at_program(plan, report, false).text, "Begun.");
  report.output += "Restarting a.\n  On a, run now: this\n";
  EXPECT_EQ(look_at_program(plan, report, false).text, "On a, run now: this");
}

TEST(Offers, expire_and_make_room_for_newer_ones) {
  Offers offers;
  const Plan first{.title = "first"};
  offers.add(first, Instant());
  EXPECT_NE(offers.find(first.id(), Instant() + 1s), nullptr);
  EXPECT_EQ(offers.find(first.id(), Instant() + Offers::kLifetime), nullptr);
  for (std::size_t i = 0; i < Offers::kOffersMax; ++i)
    offers.add({.title = std::to_string(i)}, Instant());
  EXPECT_EQ(offers.find(first.id(), Instant()), nullptr);
}

}  // namespace
}  // namespace banyan::dashboard
