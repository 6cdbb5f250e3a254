// Specials: the settings whose values fit no generic kind: how each is read, shown and written.
//
// Threads   None; immutable data and pure functions.
#pragma once

#include "config/setting.h"

namespace banyan::config {
namespace special {

using Lines = std::vector<Line>;

Result<> assign_bind(Settings& settings, Words words, LoadState* state);
std::string bind_text(const Settings& settings);
Lines bind_lines(const Settings& settings, std::string_view name);

Result<> assign_save(Settings& settings, Words words, LoadState* state);
std::string save_text(const Settings& settings);
Lines save_lines(const Settings& settings, std::string_view name);

Result<> assign_replicaof(Settings& settings, Words words, LoadState* state);
std::string replicaof_text(const Settings& settings);
Lines replicaof_lines(const Settings& settings, std::string_view name);

Result<> assign_voters(Settings& settings, Words words, LoadState* state);
std::string voters_text(const Settings& settings);
Lines voters_lines(const Settings& settings, std::string_view name);

Result<> assign_active_site(Settings& settings, Words words, LoadState* state);
std::string active_site_text(const Settings& settings);
Lines active_site_lines(const Settings& settings, std::string_view name);
Result<> assign_active_peer(Settings& settings, Words words, LoadState* state);
std::string active_peer_text(const Settings& settings);
Lines active_peer_lines(const Settings& settings, std::string_view name);
Result<> assign_active_home(Settings& settings, Words words, LoadState* state);
std::string active_home_text(const Settings& settings);
Lines active_home_lines(const Settings& settings, std::string_view name);

Result<> assign_output_limits(Settings& settings, Words words, LoadState* state);
std::string output_limits_text(const Settings& settings);
Lines output_limits_lines(const Settings& settings, std::string_view name);
void draw_small_output_limits(Settings& settings, Rng& rng);

Result<> assign_oom_scores(Settings& settings, Words words, LoadState* state);
std::string oom_scores_text(const Settings& settings);
Lines oom_scores_lines(const Settings& settings, std::string_view name);

Result<> assign_key_events(Settings& settings, Words words, LoadState* state);
std::string key_events_text(const Settings& settings);
Lines key_events_lines(const Settings& settings, std::string_view name);

Result<> assign_percentiles(Settings& settings, Words words, LoadState* state);
std::string percentiles_text(const Settings& settings);
Lines percentiles_lines(const Settings& settings, std::string_view name);

}  // namespace special

inline constexpr Special kBind{.assign = special::assign_bind,
                               .text = special::bind_text,
                               .lines = special::bind_lines,
                               .values = "addresses"};
inline constexpr Special kSave{.assign = special::assign_save,
                               .text = special::save_text,
                               .lines = special::save_lines,
                               .reset = "\"\"",
                               .values = "pairs of seconds and writes"};
inline constexpr Special kReplicaOf{.assign = special::assign_replicaof,
                                    .text = special::replicaof_text,
                                    .lines = special::replicaof_lines,
                                    .reset = "no one",
                                    .values = "a host and a port, or `no one`"};
inline constexpr Special kVoters{.assign = special::assign_voters,
                                 .text = special::voters_text,
                                 .lines = special::voters_lines,
                                 .values = "addresses with ports"};
inline constexpr Special kActiveSite{.assign = special::assign_active_site,
                                     .text = special::active_site_text,
                                     .lines = special::active_site_lines,
                                     .values = "a name"};
inline constexpr Special kActivePeer{.assign = special::assign_active_peer,
                                     .text = special::active_peer_text,
                                     .lines = special::active_peer_lines,
                                     .reset = "\"\"",
                                     .values = "a name, a host and a port"};
inline constexpr Special kActiveHome{.assign = special::assign_active_home,
                                     .text = special::active_home_text,
                                     .lines = special::active_home_lines,
                                     .reset = "\"\"",
                                     .values = "pairs of a pattern and a site"};
inline constexpr Special kOutputLimits{.assign = special::assign_output_limits,
                                       .text = special::output_limits_text,
                                       .lines = special::output_limits_lines,
                                       .draw_extreme = special::draw_small_output_limits,
                                       .values = "class, hard limit, soft limit, seconds"};
inline constexpr Special kOomScores{.assign = special::assign_oom_scores,
                                    .text = special::oom_scores_text,
                                    .lines = special::oom_scores_lines,
                                    .values = "three numbers"};
inline constexpr Special kKeyEvents{.assign = special::assign_key_events,
                                    .text = special::key_events_text,
                                    .lines = special::key_events_lines,
                                    .values = "any of the letters `Ag$lshzxeKEtmdnocaSTIV`"};
inline constexpr Special kPercentiles{.assign = special::assign_percentiles,
                                      .text = special::percentiles_text,
                                      .lines = special::percentiles_lines,
                                      .values = "numbers from 0 to 100"};

}  // namespace banyan::config
