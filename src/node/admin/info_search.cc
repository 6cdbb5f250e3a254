// The section `search` of INFO. The fields that RediSearch has too are named as there.
#include "node/admin/info_sections.h"
#include "node/search/search_driver.h"

namespace banyan::node {

// A name may have any bytes, and comes last on its line.
std::string search_info(Node& node) {
  constexpr std::size_t kListedMax = 10;
  SearchDriver& search = node.search();
  const SearchDriver::Survey& survey = search.survey();
  if (survey.indexes == 0) return "";
  const search::Indexes::Census census = search.census();
  std::string out = fmt::format(
      "search_number_of_indexes:{}\r\nsearch_number_of_active_indexes_indexing:{}\r\n"
      "search_indexes_unready:{}\r\nsearch_indexes_failed:{}\r\n"
      "search_total_num_docs_in_indexes:{:.0f}\r\nsearch_errors_indexing_failures:{:.0f}\r\n"
      "search_used_memory_indexes:{:.0f}\r\nsearch_used_memory_vector_index:{:.0f}\r\n"
      "search_largest_memory_index:{:.0f}\r\nsearch_used_memory_queries:{}\r\n"
      "search_max_memory_queries:{}\r\nsearch_global_total_user:{}\r\n"
      "search_global_total:{}\r\nsearch_total_indexing_time:{}\r\n"
      "search_total_queries_processed:{}\r\nsearch_total_query_execution_time_ms:{}\r\n"
      "search_total_active_queries:{}\r\nsearch_total_queries_failed:{}\r\n",
      survey.indexes, census.building, census.unready, census.failed, survey.sums.documents,
      survey.sums.failures, survey.sums.memory_bytes(), survey.sums.vector_bytes,
      survey.largest_bytes, search.query_bytes(), search.account().bytes_max,
      search.cursors().count(), search.cursors().count(), search.build_time() / 1ms,
      search.queries.ended.load(), search.queries.microseconds / 1000,
      search.queries.running.load(), search.queries.failed.load());
  for (const auto& [slot, open] : node.shared().routes.map().open_slots)
    if (!open.is_importing) {
      out += fmt::format("search_blocked_by_slot:{}\r\n", slot);
      break;
    }
  for (std::size_t i = 0; i < std::min(survey.notable.size(), kListedMax); ++i) {
    const auto& [database, name, figures] = survey.notable[i];
    const std::string quoted = resp::quoted(name.substr(0, 128));
    out += fmt::format(
        "search_index{}:db={},state={},percent={:.0f},docs={:.0f},failures={:.0f},memory={:.0f},"
        "name={}\r\n",
        i, database,
        !figures.build_error.empty() ? "failed"
        : figures.scanned_share < 1  ? "building"
                                     : "ready",
        100 * figures.scanned_share, figures.documents, figures.failures, figures.memory_bytes(),
        quoted.substr(1, quoted.size() - 2));
  }
  return out;
}

}  // namespace banyan::node
