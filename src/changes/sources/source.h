// Source: finds the primaries of the source, follows their changes of role, and reports them to a
// ShardReader. There is one implementation for each kind of deployment.
//
// Threads   The loop's thread.
// Failure   A Source keeps polling, and trouble() reports why it has no result.
#pragma once

#include <memory>

#include "changes/replies.h"
#include "changes/shard_reader.h"
#include "client/deployment.h"

namespace banyan::changes {

class Source {
 public:
  struct Context {
    Env& env;
    ShardReader& reader;
    const client::Deployment& servers;
    // If set, a reader of a single primary receives all its commands, whichever slots it owns.
    bool wants_whole_stream;
    std::function<void(const std::string& text)> log;
  };

  virtual ~Source() = default;
  virtual std::string trouble() const = 0;
};

// Chooses one of the following kinds. Each calls ShardReader::begin() as soon as it knows the
// layout.
std::unique_ptr<Source> watch_source(const Source::Context& context);
std::unique_ptr<Source> watch_group(const Source::Context& context);
// If the URL is not that of a cluster, the Source follows only the shard of the named server. A
// server that is not in a cluster is followed as a group.
std::unique_ptr<Source> watch_cluster(const Source::Context& context);
std::unique_ptr<Source> watch_sharded_groups(const Source::Context& context);

}  // namespace banyan::changes
