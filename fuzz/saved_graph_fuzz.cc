// Property: whatever links a snapshot claims for a graph, searches find only live nodes, and all
// nodes can be freed. The input is one piece, in which a byte stands for each fingerprint and the
// checksum is left out, because a fuzzer could guess neither.
#include "base/check.h"
#include "base/packing.h"
#include "data/vectors/graph.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr char kVectors = 12, kFirstEscape = 'A';
  std::string content, piece;
  for (const char byte : Bytes(reinterpret_cast<const char*>(data), size)) {
    const bool is_escape = byte >= kFirstEscape && byte < kFirstEscape + kVectors;
    is_escape ? pack_fixed(content, vectors::fingerprint_of({&byte, 1})) : content.push_back(byte);
  }
  pack_fixed(piece, vectors::fingerprint_of(content));
  const auto saved = std::make_shared<vectors::SavedGraph>();
  saved->add_piece(piece + content);
  const auto graph = std::make_shared<vectors::Graph>(
      vectors::GraphOptions{{vectors::Element::uint8, vectors::Metric::l2, 1}, 2, 8});
  const auto rest = [&] {
    while (const vectors::Graph::Job job = graph->next_job()) job();
  };
  graph->begin_loading(saved);
  std::vector<vectors::NodeId> nodes;
  for (char byte = kFirstEscape; byte < kFirstEscape + kVectors; ++byte)
    nodes.push_back(graph->add({&byte, 1}, 0));
  graph->end_loading();
  rest();
  CHECK(graph->unlinked() == 0);
  for (const vectors::NodeId node : nodes) {
    const auto found = graph->search(graph->nodes().coder().target_of("A"), {20}, {}, SIZE_MAX);
    for (const vectors::Neighbour& each : *found) CHECK(graph->nodes().is_live(each.node));
    graph->remove(node);
    rest();
  }
  CHECK(graph->memory_bytes() == 0);
  return 0;
}
