using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using RpcNet.AI;
using RpcNet.AI.Chat;
using RpcNet.AI.Embeddings;
using RpcNet.AI.Models;
using RpcNet.Batching;
using RpcNet.Diagnostics;
using RpcNet.Hosting;
using RpcNet.Server.Internal;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Serves the models of Microsoft.Extensions.AI to a cluster.</summary>
public static class RpcNetAIBuilderExtensions
{
    /// <summary>
    /// Serves a chat model. Callers use it through AddRpcChatClient. The member's tag <c>model</c> names all models that it serves, so that
    /// <c>cluster:model=small</c> finds it.
    /// </summary>
    /// <remarks>
    /// The host creates the client when it starts, before it serves calls, and disposes it at the end. The worker normally calls
    /// <c>GetStreamingResponseAsync</c>, even for a non-streaming call. Before it continues a lost worker's answer, it tests the model with
    /// two or three requests of 12 tokens. With <c>MaxOutputTokens</c>, counting tokens takes two more requests.
    /// </remarks>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="name">The name by which callers know the model. All members that serve the same model use the same name.</param>
    /// <param name="create">Creates the client that runs the model. It must allow concurrent calls, or set <see cref="ChatModelOptions.MaxConcurrency"/>.</param>
    /// <param name="configure">Says what the model can do.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The name is invalid or taken, or an option is out of its range.</exception>
    public static IRpcNetBuilder AddChatClient(
        this IRpcNetBuilder builder, string name, Func<IServiceProvider, IChatClient> create, Action<ChatModelOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(create);
        var options = new ChatModelOptions();
        configure?.Invoke(options);
        options.Validate();
        builder.Services.AddSingleton(p => new ChatModel(
            name, RefuseRules(create(p)), options, SafeLogger.Create<ChatModel>(p.GetRequiredService<ILoggerFactory>()),
            p.GetRequiredKeyedService<Tuple<TimeProvider>>("RpcNet").Item1));
        Add<IChatService, ChatService, ChatModel>(builder, name, options.MaxConcurrency);
        if (options.MaxConcurrency is { } slots)
        {
            builder.Services.AddSingleton(new SlotSource(typeof(IChatService), slots, ChatService.FindSlots));
        }

        return builder;
    }

    /// <summary>
    /// Serves an embedding model. Callers use it through AddRpcEmbeddingGenerator, and find it by the tag <c>model</c> as they find chat models.
    /// </summary>
    /// <remarks>
    /// Texts of different callers are computed together. A text that the model refuses fails only its own caller. The host creates the generator when it
    /// starts, before it serves calls, and disposes it at the end.
    /// </remarks>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="name">The name by which callers know the model. All members that serve the same model use the same name.</param>
    /// <param name="create">Creates the generator that runs the model.</param>
    /// <param name="configure">Sets how texts are gathered into batches. By default a batch has up to 32 texts, and 10,000 can wait.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The name is invalid or taken.</exception>
    public static IRpcNetBuilder AddEmbeddingGenerator(
        this IRpcNetBuilder builder,
        string name,
        Func<IServiceProvider, IEmbeddingGenerator<string, Embedding<float>>> create,
        Action<RpcBatchOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(create);
        var options = new RpcBatchOptions { Name = name, MaxQueue = 10_000 };
        configure?.Invoke(options);
        builder.Services.AddSingleton(p => new EmbeddingModel(
            name, RefuseRules(create(p)), options, SafeLogger.Create<EmbeddingModel>(p.GetRequiredService<ILoggerFactory>()),
            p.GetRequiredKeyedService<Tuple<TimeProvider>>("RpcNet").Item1));
        Add<IEmbeddingService, EmbeddingService, EmbeddingModel>(builder, name, capacity: null);
        return builder;
    }

    /// <summary>All models of a server share one contract, so the attributes of a model's class can't apply.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A run without trimming has refused the class already.")]
    private static T RefuseRules<T>(T model)
        where T : class
    {
        if (model?.GetType() is { } type && type.GetMethods().Any(method => AuthorizeAttributes.AreOn(type, method)))
        {
            throw new RpcNetStartupException(
                $"[Authorize] of {type.Name} doesn't apply to a model. Remove it, and set RpcNet:Authorization:Methods:ai.v1.* to a policy's name.");
        }

        return model!;
    }

    private static void Add<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TContract,
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TService,
        TModel>(
        IRpcNetBuilder builder, string name, int? capacity)
        where TContract : class
        where TService : class, TContract
        where TModel : class, IServedModel
    {
        var registration = ModelRegistration.Of(builder.Services);
        registration.Add(name, capacity);
        builder.Services.TryAddSingleton<ServedModels<TModel>>();
        builder.Services.TryAddSingleton<TService>();
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<Hosting.IHostedService, ModelLoader<TModel>>());
        if (registration.AddService(builder.Name, typeof(TContract)))
        {
            builder.AddService<TContract, TService>();
        }
    }
}
