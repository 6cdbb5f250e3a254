// Source: finds the primaries of the source, follows their changes of role, and names them to a
// Copier. There is one kind for each form of deployment.
//
// Threads   The loop's.
// Failure   It keeps asking, and trouble() says why it has no answer.
#pragma once

#include <memory>

#include "changes/copier.h"
#include "client/deployment.h"

namespace banyan::relay {

class Source {
 public:
  struct Context {
    Env& env;
    changes::Copier& copier;
    const client::Deployment& servers;
    // A reader of the commands of one primary gets all of them, whichever slots that has.
    bool wants_whole_stream;
    std::function<void(const std::string& text)> log;
  };

  virtual ~Source() = default;
  virtual std::string trouble() const = 0;
};

// Each of them calls Copier::begin() as soon as it knows the layout.
std::unique_ptr<Source> watch_group(const Source::Context& context);
// If the URL is not that of a cluster, this follows only the shard of the named server, or that
// server as a group if it is in no cluster.
std::unique_ptr<Source> watch_cluster(const Source::Context& context);
std::unique_ptr<Source> watch_sharded_groups(const Source::Context& context);

}  // namespace banyan::relay
