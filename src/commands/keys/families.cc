#include "commands/keys/families.h"

#include <array>

#include "commands/arrays/families.h"
#include "commands/collections/families.h"
#include "commands/command_table.h"
#include "commands/filters/families.h"
#include "commands/json/families.h"
#include "commands/streams/families.h"
#include "commands/strings/families.h"
#include "commands/suggestions/families.h"
#include "commands/t_digests/families.h"
#include "commands/time_series/families.h"
#include "commands/vector_sets/families.h"

namespace banyan::keys {

std::span<const commands::Family> data_families() {
  static const std::array families = {strings::string_commands(),
                                      collections::list_commands(),
                                      generic_commands(),
                                      generic_move_commands(),
                                      expire_commands(),
                                      scan_commands(),
                                      object_commands(),
                                      dump_commands(),
                                      collections::set_commands(),
                                      sort_commands(),
                                      collections::set_random_commands(),
                                      collections::set_algebra_commands(),
                                      collections::hash_commands(),
                                      collections::hash_import_commands(),
                                      collections::sorted_set_commands(),
                                      collections::geo_commands(),
                                      streams::stream_commands(),
                                      strings::bitmap_commands(),
                                      strings::hyperloglog_commands(),
                                      filters::bloom_commands(),
                                      filters::cuckoo_commands(),
                                      filters::sketch_commands(),
                                      filters::top_k_commands(),
                                      json_commands::reading_commands(),
                                      json_commands::inspecting_commands(),
                                      json_commands::storing_commands(),
                                      json_commands::scalar_commands(),
                                      json_commands::array_commands(),
                                      vector_commands::changing_commands(),
                                      vector_commands::reading_commands(),
                                      vector_commands::similarity_commands(),
                                      suggestions::suggestion_commands(),
                                      arrays::changing_commands(),
                                      arrays::reading_commands(),
                                      arrays::aggregating_commands(),
                                      arrays::searching_commands(),
                                      t_digests::t_digest_commands(),
                                      series_commands::writing_commands(),
                                      series_commands::reading_commands(),
                                      series_commands::rule_commands(),
                                      commands::command_commands()};
  return families;
}

}  // namespace banyan::keys
