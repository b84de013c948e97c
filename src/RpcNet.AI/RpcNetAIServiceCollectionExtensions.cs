using Microsoft.Extensions.AI;
using RpcNet.AI;
using RpcNet.AI.Chat;
using RpcNet.AI.Embeddings;
using RpcNet.AI.Models;
using RpcNet.Balancing;
using RpcNet.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Calls the models of a cluster through Microsoft.Extensions.AI.</summary>
public static class RpcNetAIServiceCollectionExtensions
{
    /// <summary>Adds an <see cref="IChatClient"/> whose model runs on other processes. If a worker is lost, another one finishes its answers, or the calls fail.</summary>
    /// <remarks>
    /// The client has the lifetime of one from AddRpcClient, and is injected by its name: <c>[FromKeyedServices("small")]</c>. The first
    /// one is also injected without a name. Functions run in this process, with UseFunctionInvocation of Microsoft.Extensions.AI.
    /// <para>
    /// A conversation is identified by <c>ChatOptions.ConversationId</c>, or by the messages up to the first user message. In additional
    /// properties and function arguments, strings, numbers, times, string lists and <c>AIContent</c> keep their types. Most other values
    /// arrive as <c>JsonElement</c>. After a switch of workers, <c>Usage</c> covers only the last worker's last request.
    /// </para>
    /// <para>
    /// If a model's server asks for a pause and no other worker is left, the call waits up to a minute, within its deadline. If that isn't
    /// long enough, the call fails, and its <c>retry-after</c> trailer has the seconds to wait.
    /// </para>
    /// </remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="target">
    /// The workers, such as <c>"cluster:model=small"</c> (see <see cref="RpcClientOptions.Target"/>). Null uses the setting
    /// <c>RpcNet:Clients:&lt;name&gt;:Target</c>.
    /// </param>
    /// <param name="name">The client's name, and its key in <c>RpcNet:Clients</c>. Null uses the model in the target, or else "IChatClient".</param>
    /// <returns>A builder for options and filters.</returns>
    /// <exception cref="ArgumentException">The target is malformed.</exception>
    public static IRpcClientBuilder AddRpcChatClient(this IServiceCollection services, string? target = null, string? name = null)
    {
        var key = name ?? ModelRegistration.ModelOf(target) ?? nameof(IChatClient);
        var builder = services.AddRpcClient<IChatService>(target, key).Configure(static options =>
            options.Balancing ??= new RpcBalancingOptions { CreateBalancer = static () => new ConversationBalancer() });

        // Many conversations begin alike. With an application's own balancing, they mustn't all wait for one worker.
        services.PostConfigure<RpcClientOptions>(key, static options => options.Balancing?.KeysAreHints = true);
        new ModelClient<IChatService, IChatClient>(key, static (channel, options, model) => new RpcChatClient(channel, options, model))
            .AddTo(services);
        return builder;
    }

    /// <summary>Adds an <see cref="IEmbeddingGenerator{TInput, TEmbedding}"/> whose model runs on other processes. Long lists of texts are spread over them.</summary>
    /// <remarks>
    /// The generator has the lifetime of a client from AddRpcClient, and is injected by its name: <c>[FromKeyedServices("minilm")]</c>.
    /// The first one is also injected without a name.
    /// </remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="target">
    /// The workers, such as <c>"cluster:model=minilm"</c> (see <see cref="RpcClientOptions.Target"/>). Null uses the setting
    /// <c>RpcNet:Clients:&lt;name&gt;:Target</c>.
    /// </param>
    /// <param name="name">The generator's name, and its key in <c>RpcNet:Clients</c>. Null uses the model in the target, or else "IEmbeddingGenerator".</param>
    /// <returns>A builder for options and filters.</returns>
    /// <exception cref="ArgumentException">The target is malformed.</exception>
    public static IRpcClientBuilder AddRpcEmbeddingGenerator(this IServiceCollection services, string? target = null, string? name = null)
    {
        var key = name ?? ModelRegistration.ModelOf(target) ?? nameof(IEmbeddingGenerator);
        var builder = services.AddRpcClient<IEmbeddingService>(target, key);
        new ModelClient<IEmbeddingService, IEmbeddingGenerator<string, Embedding<float>>>(
            key, static (channel, options, model) => new RpcEmbeddingGenerator(channel, options, model)).AddTo(services);
        return builder;
    }
}
